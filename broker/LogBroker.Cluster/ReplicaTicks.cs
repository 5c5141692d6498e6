using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Drives the timers of this node's replicas: elections, produce deadlines, retention and retries. Runs on the tick thread, which only
/// posts to the replicas' loops; longer work is started as a separate task.
/// </summary>
internal sealed class ReplicaTicks(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, ChangeLock changes, ClusterView cluster,
    TopicHosting hosting, ReplicaRepairs repairs, QuarantinedRetention quarantined)
{
    /// <summary>Sweeps between two repairs of silently lost messages.</summary>
    private const int RepairSweeps = 3;

    private readonly AwakeReplicas _awake = new();
    private PartitionReplica[] _all = [];
    private IReadOnlyList<NodeId>? _reachable;
    private long _ticks;
    private long _maintainedMs;

    /// <summary>Ticks only the replicas that need it: an idle partition with a reachable leader costs nothing.</summary>
    public void Tick()
    {
        _ticks++;
        PartitionReplica[] all = peers.All();
        IReadOnlyList<NodeId>? reachable = peers.Liveness?.ReachablePeers;
        bool peersChanged = !ReferenceEquals(reachable, _reachable);
        if (peersChanged || !ReferenceEquals(all, _all))
        {
            bool hasOnlyGrown = _all.Length > 0 && all.ElementAtOrDefault(_all.Length - 1) == _all[^1];
            _awake.Wake(hasOnlyGrown && !peersChanged ? all.Skip(_all.Length) : all);
            _all = all;
            _reachable = reachable;
        }

        bool maySend = peers.MayParticipate;
        _awake.Visit(replica => Tick(replica, maySend, peersChanged));
        if (maySend && !self.IsStandalone)
        {
            Sweep(all);
        }
    }

    /// <summary>Periodically schedules a check of retention and segment age on every replica.</summary>
    public void Maintain()
    {
        logs.Mappings.DropExpired();
        if (logs.Deletions?.TakeRetentionRetry() == true)
        {
            foreach (PartitionReplica replica in cluster.Hosted.Replicas)
            {
                replica.DeleteRemainingSegments();
            }
        }

        long nowMs = self.MonotonicMs;
        if (nowMs - _maintainedMs < self.Settings.RetentionCheckMs)
        {
            return;
        }

        _maintainedMs = nowMs;
        HostedTopics hosted = cluster.Hosted;
        foreach (PartitionReplica replica in hosted.Replicas)
        {
            replica.Maintain();
        }

        quarantined.Check();
        logs.DeletedSegments.Sweep();
        if (hosted.Topics.Any(t => t.Partitions.Any(p => p is HostedPartition.Postponed)))
        {
            threads.Start(() => changes.Run(() => hosting.Reconcile()));
        }
    }

    /// <summary>Returns false if the replica needs no further ticks until it is polled or the set of reachable nodes changes.</summary>
    private bool Tick(PartitionReplica replica, bool maySend, bool peersChanged)
    {
        ReplicaView view = replica.View;
        if (view.Leader != NodeId.None)
        {
            replica.ElectionsHeldUntilMs = 0; // if this leader goes, the next one is elected at once
        }
        else if (maySend && IsElectionHeld(replica))
        {
            return false;
        }

        bool isAffected = peersChanged && (replica.IsMoving || view.Leader == self.Id);
        bool isTickDue = maySend && (self.IsStandalone ? !view.Serves : isAffected || NeedsTick(replica, view));
        bool hasPending = replica.HasPending;
        if (isTickDue)
        {
            replica.Inbox.Tick(IsLeaderReachable(view));
        }
        else if (hasPending)
        {
            replica.Schedule(); // lets pending requests time out
        }

        if (maySend && !self.IsStandalone)
        {
            HealIfDamaged(replica);
        }

        return isTickDue || hasPending || !maySend;
    }

    private bool NeedsTick(PartitionReplica replica, ReplicaView view) => replica.NeedsTick
        || !IsLeaderReachable(view)
        || (view.Leader == self.Id && peers.CountReachable(replica.Voters) < Quorum.Majority(replica.Voters.Count));

    private bool IsElectionHeld(PartitionReplica replica) =>
        replica.ElectionsHeldUntilMs > 0 && !self.IsStandalone && peers.IsReachable(replica.Voters[0]);

    private bool IsLeaderReachable(ReplicaView view) => view.Leader != NodeId.None && peers.IsReachable(view.Leader);

    /// <summary>Handles what wakes no replica: damage that a reader found, lagging followers, held elections and lost messages.</summary>
    private void Sweep(PartitionReplica[] all)
    {
        long nowMs = self.MonotonicMs;
        int sweepTicks = self.Settings.Cluster!.SweepTicks;
        bool isRepairDue = _ticks / sweepTicks % RepairSweeps == 0;
        for (long i = _ticks % sweepTicks; i < all.Length; i += sweepTicks)
        {
            PartitionReplica replica = all[i];
            if (HealIfDamaged(replica))
            {
                continue;
            }

            long heldUntilMs = replica.ElectionsHeldUntilMs;
            if (heldUntilMs > 0 && heldUntilMs <= nowMs)
            {
                replica.ElectionsHeldUntilMs = 0;
                replica.Schedule();
            }

            if (replica.IsProgressDue && replica.View.Leader == self.Id)
            {
                replica.UpdateProgress();
            }

            if (isRepairDue)
            {
                replica.Lag.OnIdle();
                replica.RepairLosses();
            }
        }
    }

    private bool HealIfDamaged(PartitionReplica replica)
    {
        if (replica.Log.CloseReason is null)
        {
            return false;
        }

        if (replica.TryBeginHealing())
        {
            Heal(replica);
        }

        return true;
    }

    private void Heal(PartitionReplica replica) => threads.Start(() => repairs.Close(replica));
}
