using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// The partitions that this node leads, and their digests for its heartbeats (R28). Only partitions that have changed are looked at.
/// Thread-safe. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class OwnLeaderships(NodeId self, IReadOnlyDictionary<PartitionId, PartitionReplica> replicas)
{
    private readonly Lock _lock = new();
    private readonly HashSet<PartitionId> _changed = [];
    private readonly Dictionary<PartitionId, PartitionLeadership> _leaderships = [];
    private ulong _digest;
    private ulong _laggingDigest;

    public void OnChanged(PartitionId partition)
    {
        lock (_lock)
        {
            _changed.Add(partition);
        }
    }

    public LeadershipsReport List()
    {
        lock (_lock)
        {
            Update();
            return new LeadershipsReport([.. _leaderships.Values]);
        }
    }

    public (int Count, ulong Digest, ulong LaggingDigest) Summary()
    {
        lock (_lock)
        {
            Update();
            return (_leaderships.Count, _digest, _laggingDigest);
        }
    }

    private void Update()
    {
        foreach (PartitionId partition in _changed)
        {
            if (_leaderships.Remove(partition, out PartitionLeadership before))
            {
                _digest -= LeadershipsDigest.Of(before);
                _laggingDigest -= LeadershipsDigest.OfLagging(before);
            }

            if (!replicas.TryGetValue(partition, out PartitionReplica? replica))
            {
                continue;
            }

            ReplicaView view = replica.AdvertisedView;
            if (view.Leader == self && view.Epoch > Epoch.None)
            {
                var leadership = new PartitionLeadership(partition, view.Epoch) { Lagging = replica.Lagging };
                _leaderships.Add(partition, leadership);
                _digest += LeadershipsDigest.Of(leadership);
                _laggingDigest += LeadershipsDigest.OfLagging(leadership);
            }
        }

        _changed.Clear();
    }
}
