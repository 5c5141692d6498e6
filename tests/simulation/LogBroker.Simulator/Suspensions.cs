using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Suspends machines with their monotonic clock stopped: one, as a virtual machine is, or all, as on a laptop. It has random numbers of its
/// own, so the other faults of a seed are drawn alike with and without it.
/// </summary>
internal sealed class Suspensions(SimCluster cluster, Swarm swarm, Action<string, SimNode, Action<SimNode>> count)
{
    private const double ChanceOfAll = 0.25;

    /// <summary>Longer than elections, sessions, and the difference between clocks that a node tolerates.</summary>
    private const long MsMax = 8_000;

    private readonly SimRandom _random = new(cluster.Seed ^ 0x51EE_0000_51EE_0000);

    public void OnBeat(double seconds)
    {
        if (!_random.Chance(swarm.SuspensionsPerSecond * seconds))
        {
            return;
        }

        long ticks = SimScheduler.Ms(_random.Between(20, MsMax));
        SimNode[] nodes = _random.Chance(ChanceOfAll) ? [.. cluster.InService] : [_random.Pick(cluster.InService)];
        foreach (SimNode node in nodes.Where(node => node.State != SimNodeState.Down && !node.IsPaused))
        {
            count("suspension", node, n => Suspend(n, ticks));
        }
    }

    private void Suspend(SimNode node, long ticks)
    {
        int life = node.Lives;
        node.Suspend();
        cluster.Scheduler.After(ticks, () =>
        {
            if (node.Lives == life && node.IsPaused)
            {
                node.Resume();
            }
        });
    }
}
