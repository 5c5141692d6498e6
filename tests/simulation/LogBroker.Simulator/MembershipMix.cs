using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>The kinds and rates of node and replica changes for a seed. Immutable.</summary>
internal sealed record MembershipMix
{
    /// <summary>Machines that are not part of the cluster at first.</summary>
    public required int Spares { get; init; }

    /// <summary>
    /// The minimum size of the cluster and of a target assignment. With 3, one node at a time may lose its disk or die permanently. With 1,
    /// none may, because it could be the whole majority. In-memory topics then get no power cuts, which can cost a vote too.
    /// </summary>
    public required int NodesMin { get; init; }

    public double ReassignmentsPerSecond { get; init; }

    public double CancelsPerSecond { get; init; }

    public double ThrottlesPerSecond { get; init; }

    /// <summary>The rate at which a node is added, removed or replaced once the previous change is complete.</summary>
    public double NodeChangesPerSecond { get; init; }

    /// <summary>The fraction of the nodes that are dead when they are removed or replaced.</summary>
    public double Deaths { get; init; }

    /// <summary>How often a node stays down for many seconds.</summary>
    public double SleepsPerSecond { get; init; }

    /// <summary>The time after which the controller replaces an unreachable node's replicas; null for the built-in half hour.</summary>
    public long? ReplaceAfterMs { get; init; }

    /// <summary>The fraction of voter set change steps that a crash or network partition follows immediately.</summary>
    public double AimedFaults { get; init; }

    /// <summary>
    /// The fault mix with node changes and reassignments, on top of the usual faults and clients. A sixth of the seeds start with one node,
    /// grow to three and shrink back to one.
    /// </summary>
    public static Swarm Of(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x3E3B_0000_3E3B_0000);
        int nodes = random.Pick([1, 1, 2, 3, 3, 3, 3, 3, 3, 3, 3, 4]);
        Swarm swarm = random.Next(8) switch
        {
            0 => Swarm.OfElections(seed),
            1 => Swarm.OfWipes(seed),
            _ => Swarm.OfBasics(seed, nodes: 3),
        };
        return AddTo(swarm, nodes, random);
    }

    /// <summary>Adds node changes and reassignments to a fault mix, and takes away the faults that so few nodes cannot survive.</summary>
    public static Swarm AddTo(Swarm swarm, int nodes, SimRandom random)
    {
        double Rate(double max, double chance) => random.Chance(chance) ? max * random.NextDouble() : 0;
        bool mayLose = nodes >= 3 && (swarm.DamagesAtRest || random.Chance(0.3) || swarm.DamagesPerSecond > 0) && !swarm.IsInMemory;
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
                ReassignmentsPerSecond = 0.3 + random.UpTo(4),
                CancelsPerSecond = Rate(1, 0.5),
                ThrottlesPerSecond = Rate(0.5, 0.3),
                NodeChangesPerSecond = 0.3 + random.UpTo(3),
                Deaths = mayLose ? random.NextDouble() : 0,
                SleepsPerSecond = Rate(0.3, 0.3),
                AimedFaults = Rate(0.15, 0.6),
            },
        };
    }

    /// <summary>Reduces the faults that take nodes down to a quarter, so that many changes complete before the healing.</summary>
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
