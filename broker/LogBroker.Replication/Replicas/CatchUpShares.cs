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
    private readonly Dictionary<NodeId, CatchUpPartitions> _byNode = [];

    /// <summary>Maximum bytes of log entries in a partition's next response to a node; at least the normal fetch size.</summary>
    public int BytesMax(NodeId to, PartitionId partition, ClusterSettings settings, long nowMs)
    {
        int count;
        lock (_lock)
        {
            if (!_byNode.TryGetValue(to, out CatchUpPartitions? partitions))
            {
                _byNode.Add(to, partitions = new CatchUpPartitions());
            }

            count = partitions.Count(partition, nowMs / PeriodMs);
        }

        return (int)Math.Clamp(settings.PeerBytesMax / count, settings.FetchBytesMax, (long)SizeFactorMax * settings.FetchBytesMax);
    }

    /// <summary>The partitions that send to one node in the current or the previous period.</summary>
    private sealed class CatchUpPartitions
    {
        private readonly HashSet<PartitionId> _current = [];
        private long _period;
        private int _previousCount;

        public int Count(PartitionId partition, long period)
        {
            if (period > _period)
            {
                _previousCount = period == _period + 1 ? _current.Count : 0;
                _period = period;
                _current.Clear();
            }

            _current.Add(partition);
            return Math.Max(_previousCount, _current.Count);
        }
    }
}
