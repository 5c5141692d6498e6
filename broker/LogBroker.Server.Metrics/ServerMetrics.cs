using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Rpc.Server;
using LogBroker.Server.Configuration;
using LogBroker.Storage;

namespace LogBroker.Server.Metrics;

/// <summary>
/// The server's metrics, on the meter <see cref="MeterName"/>, under their documented names. Labels have low cardinality: methods, codes
/// and existing topics. Thread-safe; no allocation per call once a label has been seen.
/// </summary>
public sealed class ServerMetrics : IServerCallObserver, IDisposable
{
    public const string MeterName = "LogBroker.Server";

    private static readonly ConcurrentDictionary<IMethod, string> Names = [];

    private readonly Histogram<double> _requestSeconds;
    private readonly UpDownCounter<long> _inFlight;
    private readonly UpDownCounter<long> _direct;
    private readonly Counter<long> _directRejected;
    private readonly long _startedAt;
    private readonly TimeProvider _time;

    /// <summary>Creates the instruments that need no broker.</summary>
    public ServerMetrics(TimeProvider time, string commit)
    {
        _time = time;
        _startedAt = time.GetTimestamp();
        _requestSeconds = Meter.CreateHistogram(
            "logbroker_request_duration_seconds", "s", "Calls from arrival to status; streams count as one call.",
            tags: null, SecondsBuckets.LatencyToHours);
        _inFlight = Meter.CreateUpDownCounter<long>("logbroker_requests_in_flight", null, "Calls whose handlers run now.");
        _direct = Meter.CreateUpDownCounter<long>("logbroker_direct_connections", null, "Open direct connections of gRPC streams.");
        _directRejected = Meter.CreateCounter<long>(
            "logbroker_direct_connections_rejected_total", null, "Direct connections without a valid ticket, or beyond their limit.");
        Meter.CreateObservableGauge("logbroker_build_info", () => new Measurement<long>(1,
            new KeyValuePair<string, object?>("version", ServerVersion.Text),
            new KeyValuePair<string, object?>("commit", commit)), null, "The build; the value is always 1.");
        Meter.CreateObservableGauge("logbroker_uptime_seconds", () => Uptime.TotalSeconds, "s", "Time since the process started.");
        Gauge("logbroker_anonymous_memory_bytes", "Resident memory without the pages of mapped files.", AnonymousMemory.ReadBytes);
    }

    /// <summary>The listeners add their own instruments to it.</summary>
    public Meter Meter { get; } = new(MeterName, ServerVersion.Text);

    /// <summary>Time since the process started.</summary>
    public TimeSpan Uptime => _time.GetElapsedTime(_startedAt);

    /// <summary>Adds the gauges that read from the broker.</summary>
    public void Observe(IBroker broker)
    {
        Gauge("logbroker_nodes", "Nodes by state.", () => 1, new KeyValuePair<string, object?>("state", "up"));
        Gauge("logbroker_topics", "Topics, internal ones not counted.", () => broker.Topics.Topics.Count(t => !t.IsInternal));
        Gauge("logbroker_partitions", "Partitions of this node.", () => broker.Status.Partitions);
        Gauge("logbroker_log_bytes", "Bytes of all logs.", () => broker.Status.LogBytes);
        Gauge("logbroker_disk_full", "1 while writes are rejected for lack of disk space.", () => broker.Status.DiskFull ? 1 : 0);
        Gauge("logbroker_registry_schemas", "Schemas that have a version, also a soft-deleted one.", () => broker.Schemas.Catalog.Count);
        Gauge("logbroker_registry_bytes", "The size of the schema registry, of at most 64 MiB.", () => broker.Schemas.Catalog.Bytes);
    }

    public void CallStarted(IMethod method) => _inFlight.Add(1, new KeyValuePair<string, object?>("method", NameOf(method)));

    public void CallEnded(IMethod method, StatusCode status, TimeSpan duration)
    {
        _inFlight.Add(-1, new KeyValuePair<string, object?>("method", NameOf(method)));
        Record(method, status, duration);
    }

    public void CallRefused(IMethod? method, StatusCode status) => Record(method, status, TimeSpan.Zero);

    public void DirectConnectionsChanged(int change) => _direct.Add(change);

    public void DirectConnectionRejected() => _directRejected.Add(1);

    public void Dispose() => Meter.Dispose();

    private static string NameOf(IMethod? method) =>
        method is null ? "unknown" : Names.GetOrAdd(method, static m => m.FullName.TrimStart('/'));

    private void Record(IMethod? method, StatusCode status, TimeSpan duration)
    {
        var tags = new TagList { { "method", NameOf(method) }, { "code", StatusNames.Of(status) } };
        _requestSeconds.Record(duration.TotalSeconds, tags);
    }

    private void Gauge(string name, string description, Func<long> read, params KeyValuePair<string, object?>[] tags) =>
        Meter.CreateObservableGauge(name, () => new Measurement<long>(read(), tags), null, description);
}
