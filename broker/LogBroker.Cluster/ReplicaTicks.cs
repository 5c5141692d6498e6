using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Drives the timers of this node's replicas: elections, produce deadlines, retention and retries. Runs on the tick thread, which only
/// posts to the replicas' loops; longer work is started as a separate task.
/// </summary>
internal sealed class ReplicaTicks(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, ChangeLock changes, ClusterView cluster,
    TopicHosting hosting, DiskRenewal renewal)
{
    private const int RefreshTicks = 64;
    private const int ProgressTicks = 20;

    /// <summary>Ticks between two sweeps over all replicas, including idle ones that get no ticks.</summary>
    private const int SweepTicks = 8;

    private readonly AwakeReplicas _awake = new();
    private PartitionReplica[]? _all;
    private IReadOnlyList<NodeId>? _reachable;
    private long _ticks;
    private Task _unmapping = Task.CompletedTask;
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
            (_all, _reachable) = (all, reachable);
            _awake.Wake(all);
        }

        bool maySend = peers.MayParticipate;
        _awake.Visit(replica => Tick(replica, maySend, peersChanged));
        if (maySend && !self.IsStandalone && _ticks % SweepTicks == 0)
        {
            Sweep(all);
        }
    }

    /// <summary>Periodically schedules a check of retention and segment age on every replica.</summary>
    public void Maintain()
    {
        DropExpiredMappings();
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

        logs.DeletedSegments.Sweep();
        if (hosted.Topics.Any(t => t.Partitions.Any(p => p.IsMissing)))
        {
            threads.Start(() => changes.Run(() => hosting.Reconcile()));
        }
    }

    /// <summary>Unmaps on the thread pool, so that no heartbeat is late. A simulated broker has only one thread.</summary>
    private void DropExpiredMappings()
    {
        if (threads.Cold is null)
        {
            logs.Mappings.DropExpired();
        }
        else if (_unmapping.IsCompleted && logs.Mappings.HasExpired)
        {
            _unmapping = Task.Run(logs.Mappings.DropExpired);
        }
    }

    /// <summary>Returns false if the replica needs no further ticks until it is polled or the set of reachable nodes changes.</summary>
    private bool Tick(PartitionReplica replica, bool maySend, bool peersChanged)
    {
        ReplicaView view = replica.View;
        bool isTickDue = maySend && (self.IsStandalone ? !view.Serves : NeedsTick(replica, view) || (peersChanged && replica.IsMoving));
        bool hasPending = replica.HasPending;
        if (isTickDue)
        {
            replica.Tick(IsLeaderReachable(view));
        }
        else if (hasPending)
        {
            replica.Schedule(); // lets pending requests time out
        }

        bool isProgressDue = !self.IsStandalone && view.Leader == self.Id && replica.IsProgressDue;
        if (maySend && !self.IsStandalone && !HealIfDamaged(replica) && isProgressDue && (_ticks + replica.Number) % ProgressTicks == 0)
        {
            replica.UpdateProgress();
        }

        return isTickDue || hasPending || isProgressDue || !maySend;
    }

    private bool NeedsTick(PartitionReplica replica, ReplicaView view) => replica.NeedsTick
        || !IsLeaderReachable(view)
        || (view.Leader == self.Id && peers.CountReachable(replica.Voters) < replica.Voters.Count);

    private bool IsLeaderReachable(ReplicaView view) => view.Leader != NodeId.None && peers.IsReachable(view.Leader);

    /// <summary>
    /// Handles events that wake no replica: damage found by a reader, and silently lost messages. All fetches to one leader are resent in
    /// the same tick, so that they share frames.
    /// </summary>
    private void Sweep(PartitionReplica[] all)
    {
        foreach (PartitionReplica replica in all)
        {
            NodeId leader = replica.View.Leader;
            bool follows = leader != NodeId.None && leader != self.Id;
            if (!HealIfDamaged(replica) && follows && (_ticks + ((long)leader.Value * SweepTicks)) % RefreshTicks == 0)
            {
                replica.Refresh();
            }
        }
    }

    private bool HealIfDamaged(PartitionReplica replica)
    {
        if (replica.Log.Damage is null)
        {
            return false;
        }

        if (replica.TryBeginHealing())
        {
            Heal(replica);
        }

        return true;
    }

    private void Heal(PartitionReplica replica) => threads.Start(() => renewal.Heal(replica));
}
