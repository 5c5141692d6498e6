using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The progress of running recovery scans. One large log may take longer than all others together. Thread-safe.</summary>
public sealed class ScanProgress
{
    private readonly ConcurrentDictionary<PartitionId, double> _parts = [];

    /// <summary>Progress callback, called every few MiB by the scanning threads; may be null.</summary>
    public Action? Moved { get; set; }

    /// <summary>The parts that were read of each log, added up: 1 for two logs of which half was read.</summary>
    public double Parts => _parts.Values.Sum();

    /// <summary>The log counts no more: it is open.</summary>
    public void End(PartitionId id) => _parts.TryRemove(id, out _);

    internal void Report(PartitionId id, double part)
    {
        if (Moved is { } moved)
        {
            _parts[id] = part;
            moved();
        }
    }
}
