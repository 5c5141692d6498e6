using LogBroker.Bench.Load;

namespace LogBroker.Bench.Plan;

/// <summary>The loads that each client of Kafka runs against both brokers.</summary>
internal static class SameClientScenarios
{
    private const string Workload = "KAFKA";

    private static readonly (Scenario Scenario, string Words)[] Known =
    [
        (New("A", DurabilityClass.A), "one producer"),
        (New("B", DurabilityClass.B), "one producer"),
        (New("A-100", DurabilityClass.A) with { Partitions = 4, Producers = 2, ValueBytes = 100 }, "records of 100 bytes"),
        (CatchUp("warm", isCold: false), "one reader catches up, warm cache"),
        (CatchUp("cold", isCold: true), "one reader catches up, cold cache"),
        (CatchUp("warm-100", isCold: false) with { Partitions = 4, Producers = 2, ValueBytes = 100, PreloadBytes = 1_000_000_000 },
            "records of 100 bytes, one reader, warm cache"),
        (FixedRate(5_000), "5,000 records/s"),
        (FixedRate(20_000), "20,000 records/s"),
        (New("A-3", DurabilityClass.A) with { Nodes = 3, Warmup = TimeSpan.FromSeconds(10) }, "three nodes, one producer"),
    ];

    public static IReadOnlyList<Scenario> All { get; } = [.. Known.Select(k => k.Scenario)];

    /// <summary>The load's description for a table.</summary>
    public static string WordsOf(Scenario scenario) => Known.Single(k => k.Scenario.Name == scenario.Name).Words;

    /// <summary>The clients that can run it. The options determine which ones do.</summary>
    public static IReadOnlyList<string> ClientsOf(Scenario scenario) =>
        scenario.Kind == LoadKind.Ingest ? ["java", "franz-go", ConfluentLoad.ClientName] : ["java", "franz-go"];

    private static Scenario New(string name, DurabilityClass durability) => new()
    {
        Name = $"{Workload}-{name}",
        Workload = Workload,
        Class = durability,
        Kind = LoadKind.Ingest,
        IsSameClient = true,
    };

    private static Scenario CatchUp(string name, bool isCold) => New(name, DurabilityClass.A) with
    {
        Kind = LoadKind.CatchUp,
        Consumers = 1,
        ColdCache = isCold,
        PreloadBytes = 2_000_000_000,
        Warmup = TimeSpan.Zero,
    };

    private static Scenario FixedRate(int recordsPerSecond) => New($"A-{recordsPerSecond}", DurabilityClass.A) with
    {
        Kind = LoadKind.FixedRate,
        Partitions = 4,
        Consumers = 1,
        RecordsPerSecond = recordsPerSecond,
        Linger = TimeSpan.Zero,
    };
}
