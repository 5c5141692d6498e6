using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Tells the replicas of this node the time: elections, deadlines of waiting producers, retention, and second tries of what failed. Belongs
/// to the thread of ticks, which only posts to the replicas' loops; whatever takes longer is started as work of its own.
/// </summary>
internal sealed class ReplicaTicks(
    ReplicaEnvironment env, IBrokerThreads threads, ChangeLock changes, ClusterView cluster, TopicHosting hosting, DiskRenewal renewal)
{
    private const int RefreshTicks = 64;
    private const int ProgressTicks = 20;

    private long _ticks;
    private long _maintainedMs;

    /// <summary>Only those for which a tick can change something: an idle partition with a leader that is heard costs nothing.</summary>
    public void Tick()
    {
        _ticks++;
        bool maySpeak = env.Peers.MaySpeak;
        foreach (PartitionReplica replica in env.Peers.All())
        {
            ReplicaView view = replica.View;
            bool isLeaderHeard = view.Leader != NodeId.None && env.Peers.IsHeard(view.Leader);
            int votersHeard = env.Peers.CountHeard(replica.Voters);
            bool isQuorumShort = view.Leader == env.Node && votersHeard < replica.Voters.Count;
            if (!maySpeak)
            {
                if (replica.HasPending)
                {
                    replica.Schedule(); // who waits is told when the time is over
                }

                continue;
            }

            if (env.IsAlone ? !view.Serves : replica.NeedsTick || !isLeaderHeard || isQuorumShort)
            {
                replica.Tick(isLeaderHeard);
            }
            else if (replica.HasPending)
            {
                replica.Schedule();
            }

            if (!env.IsAlone)
            {
                LookAt(replica, view);
            }
        }
    }

    /// <summary>Has all logs look at retention and the age of their segments, at intervals.</summary>
    public void Maintain()
    {
        long nowMs = env.RunningMs;
        if (nowMs - _maintainedMs < env.Settings.RetentionCheckMs)
        {
            return;
        }

        _maintainedMs = nowMs;
        HostedTopics hosted = cluster.Hosted;
        foreach (PartitionReplica replica in hosted.Replicas)
        {
            replica.Maintain();
        }

        env.Logs.DeletedSegments.Sweep();
        if (hosted.Topics.Any(t => t.Partitions.Any(p => p.IsMissing)))
        {
            threads.Start(() => changes.Run(() => hosting.Reconcile()));
        }
    }

    /// <summary>All that one leader is told again, it is told at one tick: in few frames.</summary>
    private void LookAt(PartitionReplica replica, ReplicaView view)
    {
        bool leads = view.Leader == env.Node;
        if (replica.Log.Damage is not null)
        {
            if (replica.TryBeginHealing())
            {
                threads.Start(() => renewal.Heal(replica));
            }
        }
        else if (leads && (_ticks + replica.Number) % ProgressTicks == 0)
        {
            replica.NoteProgress();
        }
        else if (!leads && view.Leader != NodeId.None && (_ticks + (view.Leader.Value * RefreshTicks / 8)) % RefreshTicks == 0)
        {
            replica.Refresh();
        }
    }
}
