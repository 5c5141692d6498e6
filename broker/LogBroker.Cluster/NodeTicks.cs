namespace LogBroker.Cluster;

/// <summary>
/// One tick of the node: what is known of the others comes first, for the replicas decide by it. Runs on the thread of ticks, or on the
/// timers of a simulation. Nothing in here may wait: a late tick is taken for a silent node, and causes elections.
/// </summary>
internal sealed class NodeTicks(
    ReplicaEnvironment env,
    ChangeLock changes,
    ClusterView cluster,
    Membership membership,
    SurvivorRecovery recovery,
    ClusterFeatures features,
    DiskRenewal renewal,
    TickWatches watches,
    Leaderships leaderships,
    MoveTicks moves,
    AutoBalance balance,
    ReplicaTicks replicas,
    NodeCoordinators coordinators,
    Cleaning cleaning,
    HealthMonitor health)
{
    private const int TickMsAlone = 100;

    private int _isTicking;

    /// <summary>The time between two ticks.</summary>
    public TimeSpan Interval => TimeSpan.FromMilliseconds(env.Settings.Cluster?.TickMs ?? TickMsAlone);

    /// <summary>Does nothing while an earlier tick runs, or once the broker stops.</summary>
    public void Tick()
    {
        if (changes.IsStopping || Interlocked.Exchange(ref _isTicking, 1) != 0)
        {
            return;
        }

        try
        {
            health.Tick((int)Interval.TotalMilliseconds);
            if (!env.IsAlone)
            {
                membership.Tick();
                recovery.Tick();
                features.Tick();
                renewal.Tick();
                env.Peers.Tick(env.RunningMs);
                watches.Tick();
                leaderships.Tick();
                moves.Tick();
                balance.Tick();
            }

            replicas.Tick();
            coordinators.Tick();
            cleaning.Tick(cluster.Hosted.Replicas, env.RunningMs);
            replicas.Maintain();
        }
        finally
        {
            Volatile.Write(ref _isTicking, 0);
        }
    }
}
