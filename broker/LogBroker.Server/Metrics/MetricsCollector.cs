using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using LogBroker.Storage;

namespace LogBroker.Server.Metrics;

/// <summary>
/// Aggregates the instruments of all "LogBroker.…" meters and of the runtime's meter, for Prometheus scrapes and for OTLP. Instruments
/// already carry their Prometheus names. OpenTelemetry's library and prometheus-net would both keep the series of deleted partitions.
/// Thread-safe.
/// </summary>
internal sealed class MetricsCollector : IDisposable
{
    private const string PartitionPrefix = "logbroker_topic_partition_";

    private static readonly HashSet<string> RuntimeInstruments =
    [
        "dotnet.gc.collections", "dotnet.gc.heap.total_allocated", "dotnet.gc.pause.time", "dotnet.process.memory.working_set",
        "dotnet.process.cpu.time", "dotnet.thread_pool.thread.count", "dotnet.thread_pool.queue.length",
    ];

    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<MetricFamily, byte> _families = [];
    private readonly Lock _scraping = new();
    private volatile Func<MetricSeries, bool> _isObsolete = _ => false;

    /// <summary>Begins to listen; instruments made earlier are included.</summary>
    public MetricsCollector()
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            bool isOurs = instrument.Meter.Name.StartsWith("LogBroker.", StringComparison.Ordinal);
            if (!isOurs && !(instrument.Meter.Name == "System.Runtime" && RuntimeInstruments.Contains(instrument.Name)))
            {
                return;
            }

            var family = new MetricFamily(instrument, TypeOf(instrument), instrument.IsObservable, series => _isObsolete(series));
            if (instrument.Meter.Name == StorageMetrics.MeterName)
            {
                family.StartAtZero();
            }

            _families[family] = 0;
            listener.EnableMeasurementEvents(instrument, family);
        };
        _listener.MeasurementsCompleted = (instrument, state) =>
        {
            if (state is MetricFamily family)
            {
                _families.TryRemove(family, out _);
            }
        };
        _listener.SetMeasurementEventCallback<long>(static (_, value, tags, state) => ((MetricFamily)state!).Record(value, tags));
        _listener.SetMeasurementEventCallback<int>(static (_, value, tags, state) => ((MetricFamily)state!).Record(value, tags));
        _listener.SetMeasurementEventCallback<double>(static (_, value, tags, state) => ((MetricFamily)state!).Record(value, tags));
        _listener.Start();
    }

    /// <summary>From now on, removes the series of topics and queues that no longer exist.</summary>
    public void KeepOnly(Func<string, bool> hasTopic, Func<string, bool> hasQueue) =>
        _isObsolete = series => (series.Topic is { } topic && !hasTopic(topic)) || (series.Queue is { } queue && !hasQueue(queue));

    /// <summary>
    /// Writes all families by name; per-partition ones only on request. An instrument that throws, for example because its component is
    /// closing, is reported in a comment and does not affect the others.
    /// </summary>
    public void WriteTo(StringBuilder text, bool withPartitions, Func<MetricSeries, bool>? isShown = null)
    {
        lock (_scraping)
        {
            foreach (Exception failure in Scrape())
            {
                text.Append("# not read: ").Append(failure.Message.ReplaceLineEndings(" ")).Append('\n');
            }

            foreach (var family in _families.Keys.OrderBy(f => f.Name, StringComparer.Ordinal))
            {
                if (withPartitions || !family.Name.StartsWith(PartitionPrefix, StringComparison.Ordinal))
                {
                    family.WriteTo(text, isShown ?? (_ => true));
                }
            }
        }
    }

    /// <summary>Returns the series that <see cref="WriteTo"/> writes with partitions.</summary>
    public List<(MetricFamily Family, MetricSeries[] Series)> Collect()
    {
        lock (_scraping)
        {
            Scrape();
            return [.. _families.Keys.Select(family => (family, family.Series))];
        }
    }

    public void Dispose() => _listener.Dispose();

    private static MetricType TypeOf(Instrument instrument)
    {
        // .NET declares these two as counters, although they rise and fall.
        if (instrument.Name is "dotnet.thread_pool.thread.count" or "dotnet.thread_pool.queue.length")
        {
            return MetricType.Gauge;
        }

        var kind = instrument.GetType().GetGenericTypeDefinition();
        if (kind == typeof(Histogram<>))
        {
            return MetricType.Histogram;
        }

        return kind == typeof(Counter<>) || kind == typeof(ObservableCounter<>) ? MetricType.Counter : MetricType.Gauge;
    }

    /// <summary>Brings the families up to date. Returns the failures of observable instruments.</summary>
    private Exception[] Scrape()
    {
        foreach (var family in _families.Keys)
        {
            family.BeginScrape();
        }

        try
        {
            _listener.RecordObservableInstruments();
            return [];
        }
        catch (AggregateException failures)
        {
            return [.. failures.InnerExceptions];
        }
    }
}
