using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>The transactional clients of a seed, and how often they misbehave. Immutable.</summary>
internal sealed record TransactionMix
{
    public const int TimeoutMsMax = 4_000;

    /// <summary>One for each transactional id.</summary>
    public required IReadOnlyList<TransactionProtocol> Protocols { get; init; }

    public int TimeoutMs { get; init; } = TimeoutMsMax;

    /// <summary>The fraction of transactions that their producer aborts.</summary>
    public double Aborts { get; init; }

    /// <summary>The fraction of steps before which a producer freezes, perhaps beyond its timeout.</summary>
    public double Freezes { get; init; }

    /// <summary>
    /// The fraction of steps before which another producer takes the transactional id. The old one continues until it is fenced.
    /// </summary>
    public double Replacements { get; init; }

    /// <summary>The fraction of requests that also arrive late, after the producer has repeated them.</summary>
    public double LateRequests { get; init; }

    /// <summary>
    /// The fraction of messages between coordinators and partitions that a crash or network partition follows immediately.
    /// </summary>
    public double AimedFaults { get; init; }

    /// <summary>Transactions on top of one of the other fault mixes.</summary>
    public static Swarm Of(ulong seed)
    {
        var random = new SimRandom(seed ^ 0x7A7A_0000_7A7A_0000);
        Func<ulong, Swarm> mix = random.Pick<Func<ulong, Swarm>>([
            Calm, Calm, s => Swarm.OfBasics(s), Swarm.OfCompaction, Swarm.OfTables, Swarm.OfWipes, Swarm.OfMemory, Swarm.OfElections,
            Swarm.OfUpgrades, MembershipMix.Of]);
        return mix(seed) with { PlainProducers = 1, IdempotentProducers = 1, Transactions = Draw(random) };
    }

    public static TransactionMix Draw(SimRandom random)
    {
        double Rate(double max) => random.Chance(0.7) ? random.UpTo(max) : 0;
        return new TransactionMix
        {
            Protocols = [.. Enumerable.Range(0, (int)random.Between(2, 4)).Select(_ => random.Pick(Enum.GetValues<TransactionProtocol>()))],
            TimeoutMs = (int)random.Between(500, TimeoutMsMax),
            Aborts = random.UpTo(0.5),
            Freezes = Rate(0.02),
            Replacements = Rate(0.04),
            LateRequests = Rate(0.9),
            AimedFaults = Rate(0.03),
        };
    }

    /// <summary>Few faults besides late messages and the aimed ones, so that many transactions complete.</summary>
    public static Swarm Calm(ulong seed) => Swarm.OfElections(seed) with
    {
        FaultySeconds = 12,
        CrashesPerSecond = 0,
        PartitionsPerSecond = 0,
        PausesPerSecond = 0.1,
        Network = new SimNetworkFaults
        {
            Duplication = 0.1,
            Reordering = 0.05,
            DelayTicksMax = SimScheduler.Ms(3),
            LateTicksMax = SimScheduler.Ms(400),
            OldMessagesArrive = true,
        },
        Pace = new SimPace { DiskTicksMax = SimScheduler.Ms(10) },
    };
}
