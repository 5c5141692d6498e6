using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Limits the size of fetch responses to replicas that are catching up. Each has one response in flight, so a few replicas need large
/// responses to keep disk and network busy. The receiver holds them all in memory, so many replicas share
/// <see cref="ClusterSettings.PeerBytesMax"/>. Thread-safe.
/// </summary>
internal sealed class CatchUpShares
{
    /// <summary>Largest response, as a multiple of the normal size. Responses for other partitions to that peer queue after it.</summary>
    private const int SizeFactorMax = 4;

    /// <summary>A partition that has not fetched for twice this long counts as caught up.</summary>
    private const int PeriodMs = 1_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, Sharers> _byNode = [];

    /// <summary>Maximum bytes of log entries in a partition's next response to a node; at least the normal fetch size.</summary>
    public int BytesMax(NodeId to, PartitionId partition, ClusterSettings settings, long nowMs)
    {
        int count;
        lock (_lock)
        {
            if (!_byNode.TryGetValue(to, out Sharers? sharers))
            {
                _byNode.Add(to, sharers = new Sharers());
            }

            count = sharers.Count(partition, nowMs / PeriodMs);
        }

        return (int)Math.Clamp(settings.PeerBytesMax / count, settings.FetchBytesMax, (long)SizeFactorMax * settings.FetchBytesMax);
    }

    /// <summary>The partitions that send to one node in the current or the previous period.</summary>
    private sealed class Sharers
    {
        private readonly HashSet<PartitionId> _present = [];
        private long _period;
        private int _before;

        public int Count(PartitionId partition, long period)
        {
            if (period > _period)
            {
                _before = period == _period + 1 ? _present.Count : 0;
                _period = period;
                _present.Clear();
            }

            _present.Add(partition);
            return Math.Max(_before, _present.Count);
        }
    }
}
