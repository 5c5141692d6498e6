namespace LogBroker.Cluster;

/// <summary>
/// Runs one tick of the node. Peer state is updated first, because the replicas depend on it. Runs on the tick thread or on a
/// simulation's timers. Nothing here may block: a late tick makes the node look unreachable and causes elections.
/// </summary>
internal sealed class NodeTicks(
    LocalNode self, PeerRouter peers, ChangeLock changes, Membership membership, SurvivorRecovery recovery, ClusterFeatures features,
    DiskRenewal renewal, TickWatches watches, Leaderships leaderships, MoveCompletionReporter moves, AutoBalance balance,
    ReplicaTicks replicas,
    List<IReplicaPlugin> plugins, HealthMonitor health)
{
    private const int SingleNodeTickMs = 100;

    private int _isTicking;

    public TimeSpan Interval => TimeSpan.FromMilliseconds(self.Settings.Cluster?.TickMs ?? SingleNodeTickMs);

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
            if (!self.IsStandalone)
            {
                membership.Tick();
                recovery.Tick();
                features.Tick();
                renewal.Tick();
                peers.Tick(self.MonotonicMs);
                watches.Tick();
                leaderships.Tick();
                moves.Tick();
                balance.Tick();
            }

            replicas.Tick();
            plugins.ForEach(static plugin => plugin.Tick());
            replicas.Maintain();
        }
        finally
        {
            Volatile.Write(ref _isTicking, 0);
        }
    }
}
