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
    private readonly Dictionary<PartitionId, LedPartition> _led = [];
    private ulong _digest;
    private ulong _laggingDigest;

    public void OnChanged(PartitionId partition)
    {
        lock (_lock)
        {
            _changed.Add(partition);
        }
    }

    public LedPartitions List()
    {
        lock (_lock)
        {
            Update();
            return new LedPartitions([.. _led.Values]);
        }
    }

    public (int Count, ulong Digest, ulong LaggingDigest) Summary()
    {
        lock (_lock)
        {
            Update();
            return (_led.Count, _digest, _laggingDigest);
        }
    }

    private void Update()
    {
        foreach (PartitionId partition in _changed)
        {
            if (_led.Remove(partition, out LedPartition before))
            {
                _digest -= LedDigest.Of(before);
                _laggingDigest -= LedDigest.OfLagging(before);
            }

            if (!replicas.TryGetValue(partition, out PartitionReplica? replica))
            {
                continue;
            }

            ReplicaView view = replica.AdvertisedView;
            if (view.Leader == self && view.Epoch > Epoch.None)
            {
                var led = new LedPartition(partition, view.Epoch) { Lagging = replica.Lagging };
                _led.Add(partition, led);
                _digest += LedDigest.Of(led);
                _laggingDigest += LedDigest.OfLagging(led);
            }
        }

        _changed.Clear();
    }
}
