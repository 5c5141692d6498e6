using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Looks up partition leaders and waits for elections in progress. Stateless and thread-safe.</summary>
internal sealed class PartitionLookup(PeerRouter peers, ClusterView cluster, TickWatches watches)
{
    /// <summary>See <see cref="IBroker.Find"/>.</summary>
    public KnownPartition Find(TopicPartition name)
    {
        _ = cluster.Hosted.Find(name, out HostedPartition? partition);
        ReplicaView? view = partition?.View;
        if (view is null)
        {
            return new KnownPartition(NodeId.None, Epoch.None, Offset.None);
        }

        bool isReachable = view.Leader != NodeId.None && peers.IsReachable(view.Leader);
        Offset logStart = partition!.Replica?.Context.Start ?? Offset.None;
        return new KnownPartition(isReachable ? view.Leader : NodeId.None, view.Epoch, logStart)
        {
            LocalStart = partition.Replica?.Log.Bounds.LogStart ?? Offset.Zero,
        };
    }

    /// <summary>See <see cref="IBroker.WaitForLeader"/>.</summary>
    public ValueTask<bool> WaitForLeader(TopicPartition name, int waitMs, CancellationToken cancellation)
    {
        bool isLed = !IsInElection(name);
        return isLed || waitMs <= 0 ? ValueTask.FromResult(isLed) : new ValueTask<bool>(Wait(name, waitMs, cancellation));
    }

    private Task<bool> Wait(TopicPartition name, int waitMs, CancellationToken cancellation) =>
        watches.Until(() => !IsInElection(name), waitMs).WaitAsync(cancellation);

    /// <summary>True if the partition belongs on this node and has no leader, or no known leader, yet.</summary>
    private bool IsInElection(TopicPartition name)
    {
        BrokerError? error = cluster.Find(name, out HostedPartition? partition);
        return error is null
            ? !partition!.Replica!.HasLeader && partition.Replica.Log.CloseReason is null
            : error.Code == ErrorCode.NotLeader && partition is not HostedPartition.Elsewhere;
    }
}

/// <summary>A partition's leader and log start, as far as this node knows them.</summary>
/// <param name="Leader">Its leader, if reachable, or none.</param>
/// <param name="LeaderEpoch">The epoch of the last leader that is known.</param>
/// <param name="LogStart">The first offset kept; <see cref="Offset.None"/> on a node without a replica.</param>
public readonly record struct KnownPartition(NodeId Leader, Epoch LeaderEpoch, Offset LogStart)
{
    /// <summary>The first offset on this node's disk. Only the leader serves archived offsets before it.</summary>
    public Offset LocalStart { get; init; }
}
