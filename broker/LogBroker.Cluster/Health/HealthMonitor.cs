using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Watches this node's disk, its partition loops and its contact with the controller. Reports to peers through heartbeats, and to listeners
/// and probes through <see cref="ClusterView.Health"/>. Used only from the tick thread, which never waits for an fsync.
/// </summary>
internal sealed class HealthMonitor(LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, ClusterView cluster)
{
    private const int CheckTicks = 5;
    private const int StallBeforeRestartMs = 30_000;
    private const int TakeOverBytesMin = 1024 * 1024;

    /// <summary>Time for peers to learn that this node's disk is full, and to report whether theirs are too.</summary>
    private const int PeersReportMs = 1_000;

    /// <summary>How long a leader or controller may be unreachable before that is reported; longer than an election.</summary>
    private const int UnreachableMs = 3_000;

    private readonly StallTimer _loops = new(threads.Loops);
    private readonly StallTimer _syncs = new([.. threads.Flushes.Workers, threads.HardStates]);
    private readonly ConditionTracker _tracker = new();
    private readonly LeaderEvacuation _evacuation = new(self, peers, cluster);
    private Dictionary<NodeId, long> _unreachableLeadersMs = [];
    private long _withoutControllerMs;
    private long _unhealthyMs;
    private long _ticks;

    public void Tick(int tickMs)
    {
        if (++_ticks % CheckTicks == 0)
        {
            Check(tickMs * CheckTicks);
        }
    }

    private void Check(int elapsedMs)
    {
        long loopMs = _loops.Tick(elapsedMs);
        long syncMs = _syncs.Tick(elapsedMs);
        bool isFull = logs.Space.IsFull;
        bool wasUnhealthy = _tracker.Condition == NodeCondition.Unhealthy;
        _tracker.Tick(elapsedMs, Math.Max(loopMs, syncMs), isFull, LacksSpaceToTakeOver());
        bool isUnhealthy = _tracker.Condition == NodeCondition.Unhealthy;
        string? stall = null;
        if (_tracker.IsStalled)
        {
            stall = syncMs >= loopMs
                ? $"the disk has finished no sync for {syncMs / 1000} s"
                : $"a partition loop has been stuck for {loopMs / 1000} s";
        }

        if (isUnhealthy && !wasUnhealthy)
        {
            HealthLog.Unhealthy(self.Log, stall ?? "the disk is full");
        }
        else if (wasUnhealthy && !isUnhealthy)
        {
            HealthLog.WritesAgain(self.Log);
        }

        // A loop that waits for free space resumes by itself, and a restart would wait as well.
        BrokerHealth health = stall is null && loopMs < StallBeforeRestartMs
            ? BrokerHealth.Good
            : new BrokerHealth { Stall = stall, NeedsRestart = loopMs >= StallBeforeRestartMs && !isFull };
        if (peers.Liveness is { } liveness)
        {
            liveness.Condition = _tracker.Condition;
            _unhealthyMs = isUnhealthy ? _unhealthyMs + elapsedMs : 0;
            _evacuation.Check(_tracker.IsStalled || _unhealthyMs > PeersReportMs, _tracker.IsStalled);
            FindUnreachableLeaders(elapsedMs);
            health = WithControllerContact(health, elapsedMs);
        }

        cluster.Health = health;
    }

    private BrokerHealth WithControllerContact(BrokerHealth health, int elapsedMs)
    {
        _withoutControllerMs = cluster.MetadataIfBootstrapped is { Replica.HasLeader: false } ? _withoutControllerMs + elapsedMs : 0;
        if (health.Stall is null && _withoutControllerMs < UnreachableMs)
        {
            return health;
        }

        NodeId[] members = [.. cluster.Members.Select(m => m.Node)];
        bool isReplaceable = health.Stall is not null && _evacuation.HasHealthyMajority(members);
        if (!isReplaceable && _withoutControllerMs < UnreachableMs)
        {
            return health;
        }

        string why = isReplaceable ? health.Stall! : "it cannot reach a controller";
        return health with
        {
            Outdated = new BrokerError(ErrorCode.NotLeader, $"the metadata of node {self.Id} may be out of date: {why}; try another node"),
            ShouldBeAvoided = isReplaceable || 2 * peers.CountReachable(members) < members.Length,
        };
    }

    /// <summary>If a reachable majority keeps an unreachable leader, only this node's connection to that leader is broken.</summary>
    private void FindUnreachableLeaders(int elapsedMs)
    {
        if (_unreachableLeadersMs.Count == 0 && peers.Liveness!.ReachablePeers.Count + 1 >= cluster.Members.Count)
        {
            return;
        }

        _unreachableLeadersMs = cluster.Hosted.Topics
            .SelectMany(topic => topic.Partitions.Select(partition => UnreachableLeaderOf(topic.Info, partition)))
            .Where(leader => leader != NodeId.None)
            .Distinct()
            .ToDictionary(leader => leader, leader => _unreachableLeadersMs.GetValueOrDefault(leader) + elapsedMs);
        cluster.UnreachableLeaders = [.. _unreachableLeadersMs.Where(l => l.Value >= UnreachableMs).Select(l => l.Key)];
    }

    private NodeId UnreachableLeaderOf(TopicInfo topic, HostedPartition partition)
    {
        NodeId leader = partition.Replica?.View.Leader ?? peers.Liveness!.LeaderOf(new PartitionId(topic.Id, partition.Index)).Node;
        if (leader == NodeId.None || peers.IsReachable(leader))
        {
            return NodeId.None;
        }

        IReadOnlyList<NodeId> voters = topic.ReplicasOf(partition.Index, leader);
        return peers.CountReachable(voters) >= Quorum.Majority(voters.Count) ? leader : NodeId.None;
    }

    /// <summary>Disks often fill up together. A follower whose leader's disk is full gets no writes, so it must check its own.</summary>
    private bool LacksSpaceToTakeOver()
    {
        if (peers.Liveness is not { HasUnhealthyPeer: true })
        {
            return false;
        }

        DiskSpace space = logs.Space.Space;
        return space.FreeBytes - logs.Space.HeadroomBytes(space.TotalBytes) < TakeOverBytesMin;
    }
}
