using System.Diagnostics.Metrics;
using System.Globalization;

namespace LogBroker.Server.Metrics;

/// <summary>Encodes series as OTLP's <c>ExportMetricsServiceRequest</c>, with cumulative values. Comments name its fields. Pure.</summary>
/// <param name="resource">The attributes of this node.</param>
/// <param name="now">When the series were collected.</param>
internal sealed class OtlpMetricsRequests(IEnumerable<KeyValuePair<string, object>> resource, DateTimeOffset now)
{
    /// <summary>A request ends with the series that passes this size. By default, a collector refuses gRPC messages above 4 MiB.</summary>
    public const int RequestBytes = 3 * 1024 * 1024;

    private const int Cumulative = 2;

    /// <summary>The field of <c>Metric</c> that holds the points.</summary>
    private enum DataField
    {
        Gauge = 5,
        Sum = 7,
        Histogram = 9,
    }

    public IEnumerable<ReadOnlyMemory<byte>> Encode(IEnumerable<(MetricFamily Family, MetricSeries[] Series)> metrics)
    {
        ProtobufWriter? request = null;
        foreach ((MetricFamily family, MetricSeries[] series) in metrics)
        {
            for (int written = 0; written < series.Length;)
            {
                if (request is { Length: >= RequestBytes })
                {
                    yield return Finish(request);
                    request = null;
                }

                request ??= BeginRequest();
                written += WriteMetric(request, family, series.AsSpan(written));
            }
        }

        if (request is not null)
        {
            yield return Finish(request);
        }
    }

    private static ReadOnlyMemory<byte> Finish(ProtobufWriter request)
    {
        request.End();
        return request.Written;
    }

    private static DataField DataFieldOf(MetricFamily family)
    {
        Type kind = family.Instrument.GetType().GetGenericTypeDefinition();
        return family.Type switch
        {
            MetricType.Histogram => DataField.Histogram,
            MetricType.Counter => DataField.Sum,
            _ when kind == typeof(UpDownCounter<>) || kind == typeof(ObservableUpDownCounter<>) => DataField.Sum,
            _ => DataField.Gauge,
        };
    }

    private static long UnixNanosecondsOf(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    private static void WriteAttribute(ProtobufWriter proto, int field, string key, object? value)
    {
        proto.Begin(field);
        proto.WriteString(1, key);
        proto.Begin(2); // value
        if (value is int or long)
        {
            proto.WriteVarint(3, Convert.ToInt64(value, CultureInfo.InvariantCulture)); // int_value
        }
        else
        {
            proto.WriteString(1, Convert.ToString(value, CultureInfo.InvariantCulture)); // string_value
        }

        proto.End();
        proto.End();
    }

    private static void WriteBuckets(ProtobufWriter proto, MetricSeries series)
    {
        long count = 0;
        proto.Begin(6); // bucket_counts
        for (int bucket = 0; bucket <= series.Bounds.Length; bucket++)
        {
            long inBucket = series.CountIn(bucket);
            proto.WritePacked(inBucket);
            count += inBucket;
        }

        proto.End();
        proto.Begin(7); // explicit_bounds
        foreach (double bound in series.Bounds)
        {
            proto.WritePacked(bound);
        }

        proto.End();
        proto.WriteFixed64(4, count);
        proto.WriteDouble(5, series.Value); // sum
    }

    private ProtobufWriter BeginRequest()
    {
        var proto = new ProtobufWriter();
        proto.Begin(1); // resource_metrics
        proto.Begin(1); // resource
        foreach ((string key, object value) in resource)
        {
            WriteAttribute(proto, 1, key, value);
        }

        proto.End();
        return proto;
    }

    /// <summary>Returns how many of the series the request has taken; at least one.</summary>
    private int WriteMetric(ProtobufWriter proto, MetricFamily family, ReadOnlySpan<MetricSeries> series)
    {
        Instrument instrument = family.Instrument;
        proto.Begin(2); // scope_metrics
        proto.Begin(1); // scope
        proto.WriteString(1, instrument.Meter.Name);
        proto.WriteString(2, instrument.Meter.Version);
        proto.End();
        proto.Begin(2); // metrics
        proto.WriteString(1, instrument.Name);
        proto.WriteString(2, instrument.Description);
        proto.WriteString(3, instrument.Unit);
        DataField data = DataFieldOf(family);
        proto.Begin((int)data);
        int written = 0;
        do
        {
            WritePoint(proto, family, series[written]);
            written++;
        }
        while (written < series.Length && proto.Length < RequestBytes);

        if (data is not DataField.Gauge)
        {
            proto.WriteVarint(2, Cumulative); // aggregation_temporality
        }

        if (family.Type is MetricType.Counter)
        {
            proto.WriteVarint(3, 1); // is_monotonic
        }

        proto.End();
        proto.End();
        proto.End();
        return written;
    }

    private void WritePoint(ProtobufWriter proto, MetricFamily family, MetricSeries series)
    {
        bool isHistogram = family.Type is MetricType.Histogram;
        proto.Begin(1); // data_points
        foreach ((string key, object? value) in series.Tags)
        {
            WriteAttribute(proto, isHistogram ? 9 : 7, key, value);
        }

        proto.WriteFixed64(2, UnixNanosecondsOf(series.StartedAt)); // start_time_unix_nano
        proto.WriteFixed64(3, UnixNanosecondsOf(now)); // time_unix_nano
        if (isHistogram)
        {
            WriteBuckets(proto, series);
        }
        else if (family.Instrument is Instrument<double> or ObservableInstrument<double>)
        {
            proto.WriteDouble(4, series.Value); // as_double
        }
        else
        {
            proto.WriteFixed64(6, (long)series.Value); // as_int
        }

        proto.End();
    }
}
