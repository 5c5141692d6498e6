using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// How large the answers to replicas are that catch up. Each has one answer on its way at a time, so a few need large ones to keep disk
/// and network busy. The receiving node holds them all in memory, so many share <see cref="ClusterSettings.PeerBytesMax"/>. Thread-safe.
/// </summary>
internal sealed class CatchUpShares
{
    /// <summary>The largest answer, in ordinary ones. Answers for other partitions wait behind it on the same link.</summary>
    private const int AnswersMax = 4;

    /// <summary>A partition that has asked for nothing for twice this long has caught up.</summary>
    private const int PeriodMs = 1_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, Sharers> _byNode = [];

    /// <summary>The most bytes of items in the next answer of a partition to a node; at least those of an ordinary one.</summary>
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

        return (int)Math.Clamp(settings.PeerBytesMax / count, settings.FetchBytesMax, (long)AnswersMax * settings.FetchBytesMax);
    }

    /// <summary>The partitions that send to one node, in the present period or the one before.</summary>
    private sealed class Sharers
    {
        private readonly HashSet<PartitionId> _present = [];
        private long _period;
        private int _before;

        public int Count(PartitionId asking, long period)
        {
            if (period > _period)
            {
                _before = period == _period + 1 ? _present.Count : 0;
                _period = period;
                _present.Clear();
            }

            _present.Add(asking);
            return Math.Max(_before, _present.Count);
        }
    }
}
