using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The progress of running recovery scans. One large log may take longer than all others together. Thread-safe.</summary>
public sealed class ScanProgress
{
    private readonly ConcurrentDictionary<PartitionId, double> _fractions = [];

    /// <summary>Progress callback, called every few MiB by the scanning threads; may be null.</summary>
    public Action? OnProgress { get; set; }

    /// <summary>The sum of the scanned fractions of all logs: 1 for two half-scanned logs.</summary>
    public double LogsScanned => _fractions.Values.Sum();

    /// <summary>Stops tracking a log, because it is open.</summary>
    public void End(PartitionId id) => _fractions.TryRemove(id, out _);

    internal void Report(PartitionId id, double fraction)
    {
        if (OnProgress is { } onProgress)
        {
            _fractions[id] = fraction;
            onProgress();
        }
    }
}
