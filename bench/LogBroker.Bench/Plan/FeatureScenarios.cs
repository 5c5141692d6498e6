namespace LogBroker.Bench.Plan;

/// <summary>The feature that a scenario measures. Each has a folder with an <c>IFeatureWorkload</c>.</summary>
public enum Feature
{
    /// <summary>Plain writing and reading.</summary>
    None,
    Transactions,
    Queues,
}

/// <summary>The workloads of single features, each on one node.</summary>
internal static class FeatureScenarios
{
    /// <summary>So small that the cost per record decides, and not the disk's throughput.</summary>
    private const int SmallValueBytes = 256;

    public static IReadOnlyList<Workload> Workloads { get; } =
    [
        new("TRANSACTIONS", "How many transactions does one producer commit, and how long does each take?",
            "Each begins when the last one is committed, and a consumer reads meanwhile. LogBroker fsyncs; Kafka only where it says so.",
            [
                Transactions("1", "Transactions of one record", 1),
                Transactions("1000", "Transactions of 1,000 records", 1_000),
                Transactions("1-B", "Transactions of one record, both brokers fsync", 1) with
                {
                    Class = DurabilityClass.B,
                    BrokerWarmup = TimeSpan.Zero,
                },
            ]),
        new("QUEUES", "How many jobs does a work queue hand out, and how soon?",
            "Eight workers share one partition and acknowledge every job; in Kafka they are a share group. Only LogBroker fsyncs.",
            [
                Queue("max", "Work queue at full speed", LoadKind.Tail),
                Queue("1000", "Work queue at 1,000 jobs a second", LoadKind.FixedRate) with { RecordsPerSecond = 1_000 },
            ]),
    ];

    public static IReadOnlyList<Scenario> All { get; } = [.. Workloads.SelectMany(w => w.Scenarios)];

    private static Scenario New(Feature feature, string name, string title, LoadKind kind)
    {
        string workload = feature.ToString().ToUpperInvariant();
        return new Scenario
        {
            Name = $"{workload}-{name}",
            Title = title,
            Workload = workload,
            Feature = feature,
            Class = DurabilityClass.Defaults,
            Kind = kind,
            Warmup = TimeSpan.FromSeconds(15),
            Duration = TimeSpan.FromSeconds(5),
        };
    }

    private static Scenario Transactions(string name, string title, int records) =>
        New(Feature.Transactions, name, title, LoadKind.Singles) with
        {
            Consumers = 1,
            RecordsInFlight = records,
            ValueBytes = SmallValueBytes,
            BrokerWarmup = BrokerSetup.WarmupOfOneNode,
        };

    private static Scenario Queue(string name, string title, LoadKind kind) =>
        New(Feature.Queues, name, title, kind) with
        {
            Consumers = 8,
            Linger = TimeSpan.Zero,
            ValueBytes = SmallValueBytes,
            BrokerWarmup = BrokerSetup.WarmupOfOneNode,
        };
}
