using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>How the nodes of a seed and the replicas of its partitions change, and how often. Immutable.</summary>
internal sealed record MembershipMix
{
    /// <summary>Machines that are not part of the cluster at first.</summary>
    public required int Spares { get; init; }

    /// <summary>
    /// The fewest nodes of the cluster, and of a wish. With 3, one node at a time may lose its disk or die for good; with 1 none may, for
    /// it could be all the majority there is. Nor does a topic in memory then lose power: that too may cost a replica its vote.
    /// </summary>
    public required int NodesMin { get; init; }

    public double WishesPerSecond { get; init; }

    public double CancelsPerSecond { get; init; }

    public double ThrottlesPerSecond { get; init; }

    /// <summary>How soon a node is added, removed or replaced, once that of the one before is over.</summary>
    public double NodeChangesPerSecond { get; init; }

    /// <summary>Part of the nodes that are dead when they are removed or replaced.</summary>
    public double Deaths { get; init; }

    /// <summary>How often a node stays down for many seconds.</summary>
    public double SleepsPerSecond { get; init; }

    /// <summary>Part of the steps of a change of voters that a crash or a cut follows at once.</summary>
    public double AimedFaults { get; init; }

    /// <summary>
    /// The mixture of a seed in which nodes come and go and partitions move, among the faults and clients of the other mixtures. A sixth of
    /// the seeds begin with one node, which becomes three and one again.
    /// </summary>
    public static Swarm Of(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x3E3B_0000_3E3B_0000);
        double Rate(double max, double chance) => random.Chance(chance) ? max * random.NextDouble() : 0;
        int nodes = random.Pick([1, 1, 2, 3, 3, 3, 3, 3, 3, 3, 3, 4]);
        Swarm swarm = random.Next(8) switch
        {
            0 => Swarm.OfElections(seed),
            1 => Swarm.OfWipes(seed),
            _ => Swarm.Of(seed, nodes: 3),
        };
        bool mayLose = nodes >= 3 && (swarm.DamagesAtRest || random.Chance(0.3)) && !swarm.IsInMemory;
        swarm = mayLose ? swarm : swarm with { Wipes = 0, Restores = 0, Flips = 0 };
        return (random.Chance(0.5) ? Calmer(swarm) : swarm) with
        {
            Nodes = nodes,
            FaultySeconds = random.Between(8, 14),
            OldVersions = 0,
            ChangesPerSecond = random.Chance(0.3) ? 2 + random.UpTo(6) : swarm.ChangesPerSecond, // new replicas begin at a log start
            Losses = swarm.IsInMemory && nodes < 3 ? [LossMode.KeepAll] : swarm.Losses,
            Membership = new MembershipMix
            {
                Spares = nodes == 1 ? 2 : (int)random.Between(1, 6 - nodes),
                NodesMin = mayLose || (swarm.IsInMemory && nodes >= 3) ? 3 : 1,
                WishesPerSecond = 0.3 + random.UpTo(4),
                CancelsPerSecond = Rate(1, 0.5),
                ThrottlesPerSecond = Rate(0.5, 0.3),
                NodeChangesPerSecond = 0.3 + random.UpTo(3),
                Deaths = mayLose ? random.NextDouble() : 0,
                SleepsPerSecond = Rate(0.3, 0.3),
                AimedFaults = Rate(0.15, 0.6),
            },
        };
    }

    /// <summary>A quarter of the faults that keep nodes away, so that many changes follow each other before all heals.</summary>
    private static Swarm Calmer(Swarm swarm) => swarm with
    {
        CrashesPerSecond = swarm.CrashesPerSecond / 4,
        PausesPerSecond = swarm.PausesPerSecond / 4,
        PartitionsPerSecond = swarm.PartitionsPerSecond / 4,
        ClogsPerSecond = swarm.ClogsPerSecond / 4,
        SwizzlesPerSecond = swarm.SwizzlesPerSecond / 4,
        DownSecondsMax = Math.Min(1, swarm.DownSecondsMax),
        PartitionSecondsMax = Math.Min(2, swarm.PartitionSecondsMax),
        Network = swarm.Network with { Loss = swarm.Network.Loss / 4 },
    };
}
