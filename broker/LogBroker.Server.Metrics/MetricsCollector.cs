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
public sealed class MetricsCollector : IDisposable
{
    private const string PartitionPrefix = "logbroker_topic_partition_";

    private static readonly HashSet<string> RuntimeInstruments =
    [
        "dotnet.gc.collections", "dotnet.gc.heap.total_allocated", "dotnet.gc.pause.time", "dotnet.process.memory.working_set",
        "dotnet.process.cpu.time", "dotnet.thread_pool.thread.count", "dotnet.thread_pool.queue.length",
    ];

    // A listener reads all of its observable instruments or none, so those with a series for each partition have their own.
    private readonly MeterListener _overview;
    private readonly MeterListener _partitions;
    private readonly ConcurrentDictionary<MetricFamily, byte> _families = [];
    private readonly Lock _scraping = new();
    private volatile Func<MetricSeries, bool> _isObsolete = _ => false;

    /// <summary>Begins to listen; instruments made earlier are included.</summary>
    public MetricsCollector()
    {
        _overview = Listen(instrument => IsCollected(instrument) && !IsPerPartition(instrument));
        _partitions = Listen(instrument => IsCollected(instrument) && IsPerPartition(instrument));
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
            foreach (Exception failure in Scrape(withPartitions))
            {
                text.Append("# not read: ").Append(failure.Message.ReplaceLineEndings(" ")).Append('\n');
            }

            foreach (var family in Families(withPartitions).OrderBy(f => f.Name, StringComparer.Ordinal))
            {
                family.WriteTo(text, isShown ?? (_ => true));
            }
        }
    }

    /// <summary>Returns the series that <see cref="WriteTo"/> writes with partitions.</summary>
    internal List<(MetricFamily Family, MetricSeries[] Series)> Collect()
    {
        lock (_scraping)
        {
            Scrape(withPartitions: true);
            return [.. _families.Keys.Select(family => (family, family.Series))];
        }
    }

    public void Dispose()
    {
        _overview.Dispose();
        _partitions.Dispose();
    }

    private static bool IsCollected(Instrument instrument) => instrument.Meter.Name.StartsWith("LogBroker.", StringComparison.Ordinal)
        || (instrument.Meter.Name == "System.Runtime" && RuntimeInstruments.Contains(instrument.Name));

    private static bool IsPerPartition(Instrument instrument) => instrument.Name.StartsWith(PartitionPrefix, StringComparison.Ordinal);

    /// <summary>Reads a listener's observable instruments, and returns their failures.</summary>
    private static Exception[] Observe(MeterListener listener)
    {
        try
        {
            listener.RecordObservableInstruments();
            return [];
        }
        catch (AggregateException failures)
        {
            return [.. failures.InnerExceptions];
        }
    }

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

    private MeterListener Listen(Func<Instrument, bool> isWanted)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, self) =>
            {
                if (isWanted(instrument))
                {
                    self.EnableMeasurementEvents(instrument, AddFamily(instrument));
                }
            },
            MeasurementsCompleted = (instrument, state) =>
            {
                if (state is MetricFamily family)
                {
                    _families.TryRemove(family, out _);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>(static (_, value, tags, state) => ((MetricFamily)state!).Record(value, tags));
        listener.SetMeasurementEventCallback<int>(static (_, value, tags, state) => ((MetricFamily)state!).Record(value, tags));
        listener.SetMeasurementEventCallback<double>(static (_, value, tags, state) => ((MetricFamily)state!).Record(value, tags));
        listener.Start();
        return listener;
    }

    private MetricFamily AddFamily(Instrument instrument)
    {
        var family = new MetricFamily(instrument, TypeOf(instrument), instrument.IsObservable, series => _isObsolete(series));
        if (instrument.Meter.Name == StorageMetrics.MeterName)
        {
            family.StartAtZero();
        }

        _families[family] = 0;
        return family;
    }

    private IEnumerable<MetricFamily> Families(bool withPartitions) =>
        _families.Keys.Where(family => withPartitions || !IsPerPartition(family.Instrument));

    /// <summary>Brings the families up to date. Returns the failures of observable instruments.</summary>
    private Exception[] Scrape(bool withPartitions)
    {
        foreach (var family in Families(withPartitions))
        {
            family.BeginScrape();
        }

        return withPartitions ? [.. Observe(_overview), .. Observe(_partitions)] : Observe(_overview);
    }
}
