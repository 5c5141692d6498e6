using System.Diagnostics.Metrics;
using System.Globalization;
using Google.Protobuf;

namespace LogBroker.Server.Metrics;

/// <summary>Encodes series as OTLP's <c>ExportMetricsServiceRequest</c>, with cumulative values. Pure.</summary>
/// <param name="resource">The attributes of this node.</param>
/// <param name="now">When the series were collected.</param>
internal sealed class OtlpMetricsRequests(IEnumerable<KeyValuePair<string, object>> resource, DateTimeOffset now)
{
    /// <summary>A request ends with the series that pass this size. By default, a collector refuses gRPC messages above 4 MiB.</summary>
    private const int RequestBytes = 3 * 1024 * 1024;

    private const int SeriesPerMetric = 100;

    public IEnumerable<ReadOnlyMemory<byte>> Encode(IEnumerable<(MetricFamily Family, MetricSeries[] Series)> metrics)
    {
        var scopes = new List<Otlp.ScopeMetrics>();
        int bytes = 0;
        foreach (Otlp.ScopeMetrics scope in metrics.SelectMany(m => m.Series.Chunk(SeriesPerMetric).Select(s => ScopeOf(m.Family, s))))
        {
            if (bytes >= RequestBytes)
            {
                yield return RequestOf(scopes);
                scopes.Clear();
                bytes = 0;
            }

            scopes.Add(scope);
            bytes += scope.CalculateSize();
        }

        if (scopes.Count > 0)
        {
            yield return RequestOf(scopes);
        }
    }

    private static ulong UnixNanosecondsOf(DateTimeOffset time) =>
        (ulong)((time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick);

    private static Otlp.KeyValue AttributeOf(string key, object? value) => new()
    {
        Key = key,
        Value = value is int or long
            ? new() { IntValue = Convert.ToInt64(value, CultureInfo.InvariantCulture) }
            : new() { StringValue = Convert.ToString(value, CultureInfo.InvariantCulture) },
    };

    private static bool IsUpDownCounter(Instrument instrument) => instrument.GetType().GetGenericTypeDefinition() is var kind
        && (kind == typeof(UpDownCounter<>) || kind == typeof(ObservableUpDownCounter<>));

    private byte[] RequestOf(List<Otlp.ScopeMetrics> scopes)
    {
        var node = new Otlp.Resource { Attributes = { resource.Select(attribute => AttributeOf(attribute.Key, attribute.Value)) } };
        var metrics = new Otlp.ResourceMetrics { Resource = node, ScopeMetrics = { scopes } };
        return new Otlp.ExportRequest { ResourceMetrics = { metrics } }.ToByteArray();
    }

    private Otlp.ScopeMetrics ScopeOf(MetricFamily family, MetricSeries[] series)
    {
        Instrument instrument = family.Instrument;
        var metric = new Otlp.Metric { Name = instrument.Name, Description = instrument.Description ?? "", Unit = instrument.Unit ?? "" };
        IEnumerable<Otlp.NumberPoint> numbers = series.Select(one => NumberOf(instrument, one));
        if (family.Type is MetricType.Histogram)
        {
            metric.Histogram = new() { Points = { series.Select(BucketsOf) }, Temporality = Otlp.Temporality.Cumulative };
        }
        else if (family.Type is MetricType.Counter || IsUpDownCounter(instrument))
        {
            bool isMonotonic = family.Type is MetricType.Counter;
            metric.Sum = new() { Points = { numbers }, Temporality = Otlp.Temporality.Cumulative, IsMonotonic = isMonotonic };
        }
        else
        {
            metric.Gauge = new() { Points = { numbers } };
        }

        return new() { Scope = new() { Name = instrument.Meter.Name, Version = instrument.Meter.Version ?? "" }, Metrics = { metric } };
    }

    private Otlp.NumberPoint NumberOf(Instrument instrument, MetricSeries series)
    {
        Otlp.NumberPoint point = instrument is Instrument<double> or ObservableInstrument<double>
            ? new() { AsDouble = series.Value }
            : new() { AsInt = (long)series.Value };
        point.StartTimeUnixNano = UnixNanosecondsOf(series.StartedAt);
        point.TimeUnixNano = UnixNanosecondsOf(now);
        point.Attributes.Add(series.Tags.ToArray().Select(tag => AttributeOf(tag.Key, tag.Value)));
        return point;
    }

    private Otlp.HistogramPoint BucketsOf(MetricSeries series)
    {
        long[] counts = [.. Enumerable.Range(0, series.Bounds.Length + 1).Select(series.CountIn)];
        return new()
        {
            StartTimeUnixNano = UnixNanosecondsOf(series.StartedAt),
            TimeUnixNano = UnixNanosecondsOf(now),
            Count = (ulong)counts.Sum(),
            Sum = series.Value,
            BucketCounts = { counts.Select(count => (ulong)count) },
            ExplicitBounds = { series.Bounds.ToArray() },
            Attributes = { series.Tags.ToArray().Select(tag => AttributeOf(tag.Key, tag.Value)) },
        };
    }
}
