using System.Diagnostics.Metrics;

namespace LogBroker.Archive;

/// <summary>The counters of this node's requests to the store. Thread-safe.</summary>
public sealed class ArchiveCounters(Meter meter)
{
    internal Counter<long> Requests { get; } = meter.CreateCounter<long>(
        "logbroker_archive_requests_total", null,
        "Calls to the archive's store, by operation (put, get, list or delete) and outcome (ok or failed).");

    internal Counter<long> Bytes { get; } = meter.CreateCounter<long>(
        "logbroker_archive_transferred_bytes_total", "By", "Bytes sent to and received from the store, by operation: put or get.");
}
