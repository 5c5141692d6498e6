namespace LogBroker.Bench.Plan;

/// <summary>The scenarios of consumer groups, compaction, tables and idempotence, for the catalogue.</summary>
internal static class GroupScenarios
{
    /// <summary>The shortest session timeout that Kafka allows by default.</summary>
    public static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(6);

    /// <summary>The segment size of compacted topics. The active segment is not compacted, so it must be a small part of the log.</summary>
    public const int SegmentBytes = 32 * 1024 * 1024;

    private const int RebalanceRecordsPerSecond = 1_000;

    /// <summary>W4 once more, the readers being the members of a group.</summary>
    public static Scenario Tail { get; } = new()
    {
        Name = "W4-A-group",
        Workload = "W4",
        Class = DurabilityClass.A,
        Kind = LoadKind.Tail,
        Partitions = 4,
        Producers = 2,
        Consumers = 2,
        Groups = 1,
    };

    public static Scenario FanOut { get; } = new()
    {
        Name = "W9-A",
        Workload = "W9",
        Class = DurabilityClass.A,
        Kind = LoadKind.FixedRate,
        Partitions = 4,
        Consumers = 1,
        Groups = 5,
        RecordsPerSecond = 10_000,
        Linger = TimeSpan.FromMilliseconds(1),
        Warmup = TimeSpan.FromSeconds(10),
        Duration = TimeSpan.FromSeconds(30),
    };

    public static IReadOnlyList<Scenario> Rebalances { get; } =
    [
        Rebalance("GROUP-converge", GroupStep.Converge) with { Partitions = 1_000, Consumers = 100, Repeats = 3, RecordsPerSecond = 0 },
        Rebalance("GROUP-join", GroupStep.Join) with { Consumers = 1, Repeats = 10 },
        Rebalance("GROUP-join-second", GroupStep.JoinSecond) with { Consumers = 2, Repeats = 10 },
        Rebalance("GROUP-leave", GroupStep.Leave) with { Consumers = 2, Repeats = 10 },
        Rebalance("GROUP-death", GroupStep.Death) with { Consumers = 2, Repeats = 3 },
    ];

    /// <summary>Each key eight times.</summary>
    public static Scenario Compaction { get; } = new()
    {
        Name = "COMPACT-B",
        Workload = "COMPACT",
        Class = DurabilityClass.B,
        Kind = LoadKind.Compaction,
        PreloadBytes = 1_000_000_000,
        Keys = 122_000,
        Warmup = TimeSpan.Zero,
        Duration = TimeSpan.Zero,
    };

    public static IReadOnlyList<Scenario> Tables { get; } = [TableGet(1), TableGet(64)];

    public static IReadOnlyList<Scenario> Idempotences { get; } =
    [
        Idempotence("IDEM-A-one") with { RecordsInFlight = 1 },
        Idempotence("IDEM-A"),
    ];

    private static Scenario Rebalance(string name, GroupStep step) => new()
    {
        Name = name,
        Workload = "GROUP",
        Class = DurabilityClass.A,
        Kind = LoadKind.Rebalance,
        Step = step,
        Partitions = 4,
        Groups = 1,
        RecordsPerSecond = RebalanceRecordsPerSecond,
        Linger = TimeSpan.Zero,
        RepeatsOfRivals = 2,
        Warmup = TimeSpan.Zero,
        Duration = TimeSpan.Zero,
    };

    private static Scenario TableGet(int callers) => new()
    {
        Name = $"TABLE-{callers}",
        Workload = "TABLE",
        Class = DurabilityClass.A,
        Kind = LoadKind.TableGet,
        Partitions = 4,
        Keys = 100_000,
        RecordsInFlight = callers,
    };

    private static Scenario Idempotence(string name) => new()
    {
        Name = name,
        Workload = "IDEM",
        Class = DurabilityClass.A,
        Kind = LoadKind.Idempotence,
        Repeats = 10,
        Warmup = TimeSpan.Zero,
        Duration = TimeSpan.Zero,
    };
}
