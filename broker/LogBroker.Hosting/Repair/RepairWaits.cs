using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Hosting;

/// <summary>Remembers why quarantined replicas cannot be repaired now. Opening a replica ends its entry. Thread-safe.</summary>
public sealed class RepairWaits(ILogger log)
{
    private readonly ConditionalWeakTable<HostedPartition, string> _reasons = [];

    /// <summary>Null while its repair runs or is due.</summary>
    internal string? ReasonOf(HostedPartition replica) => _reasons.TryGetValue(replica, out string? reason) ? reason : null;

    /// <summary>Logs each new reason.</summary>
    internal void Begin(HostedPartition replica, TopicPartition name, string reason)
    {
        if (ReasonOf(replica) != reason)
        {
            _reasons.AddOrUpdate(replica, reason);
            RepairLog.Waiting(log, name.ToString(), reason);
        }
    }

    internal void End(HostedPartition replica) => _reasons.Remove(replica);
}
