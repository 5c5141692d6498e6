namespace LogBroker.Bench.Plan;

/// <summary>The scenarios of consumer groups and compaction, for the catalogue.</summary>
internal static class GroupScenarios
{
    /// <summary>The shortest session timeout that Kafka allows by default.</summary>
    public static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(6);

    /// <summary>The segment size of compacted topics. The active segment is not compacted, so it must be a small part of the log.</summary>
    public const int SegmentBytes = 32 * 1024 * 1024;

    private const int RebalanceRecordsPerSecond = 1_000;

    /// <summary>The readers are the members of a group.</summary>
    public static Scenario Tail { get; } = new()
    {
        Name = "W4-A-group",
        Title = "Two producers at full speed, beside a group of two consumers",
        Warmup = TimeSpan.FromSeconds(5),
        Duration = TimeSpan.FromSeconds(5),
        Workload = "W4",
        Class = DurabilityClass.A,
        BrokerWarmup = BrokerSetup.WarmupOfOneNode,
        Kind = LoadKind.Tail,
        Partitions = 4,
        Producers = 2,
        Consumers = 2,
        Groups = 1,
    };

    public static Scenario FanOut { get; } = new()
    {
        Name = "W9-A",
        Title = "10,000 records/s to five consumer groups",
        Workload = "W9",
        Class = DurabilityClass.A,
        BrokerWarmup = BrokerSetup.WarmupOfOneNode,
        Kind = LoadKind.FixedRate,
        Partitions = 4,
        Consumers = 1,
        Groups = 5,
        RecordsPerSecond = 10_000,
        Linger = TimeSpan.FromMilliseconds(1),
        Warmup = TimeSpan.FromSeconds(10),
        Duration = TimeSpan.FromSeconds(10),
    };

    public static IReadOnlyList<Scenario> Rebalances { get; } =
    [
        Rebalance("GROUP-converge", "100 consumers divide 1,000 partitions", GroupStep.Converge) with
        {
            Partitions = 1_000, Consumers = 100, RecordsPerSecond = 0,
        },
        Rebalance("GROUP-join", "A consumer joins an empty group, until its first record", GroupStep.Join) with { Consumers = 1 },
        Rebalance("GROUP-join-second", "A second consumer joins, until its first record", GroupStep.JoinSecond),
        Rebalance("GROUP-leave", "A consumer leaves, until the other has its partitions", GroupStep.Leave),
        Rebalance("GROUP-death", "A consumer is killed, with a session timeout of 6 s", GroupStep.Death) with
        {
            Repeats = 1, BrokerWarmup = TimeSpan.Zero,
        },
    ];

    /// <summary>Each key eight times.</summary>
    public static Scenario Compaction { get; } = new()
    {
        Name = "COMPACT-B",
        Title = "Compacting 1 GB in which each key was written eight times",
        Workload = "COMPACT",
        Class = DurabilityClass.B,
        Kind = LoadKind.Compaction,
        PreloadBytes = 1_000_000_000,
        Keys = 122_000,
        Warmup = TimeSpan.Zero,
        Duration = TimeSpan.Zero,
    };

    private static Scenario Rebalance(string name, string title, GroupStep step) => new()
    {
        Name = name,
        Title = title,
        Workload = "GROUP",
        Class = DurabilityClass.A,
        BrokerWarmup = BrokerSetup.WarmupOfOneNode,
        Kind = LoadKind.Rebalance,
        Step = step,
        Partitions = 4,
        Groups = 1,
        RecordsPerSecond = RebalanceRecordsPerSecond,
        Linger = TimeSpan.Zero,
        Consumers = 2,
        Repeats = 3,
        RepeatsOfRivals = 1,
        Warmup = TimeSpan.Zero,
        Duration = TimeSpan.Zero,
    };
}
