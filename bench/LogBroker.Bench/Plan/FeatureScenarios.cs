namespace LogBroker.Bench.Plan;

/// <summary>The feature that a scenario measures. Each has a folder with an <c>IFeatureWorkload</c>.</summary>
public enum Feature
{
    /// <summary>Plain writing and reading.</summary>
    None,
    Transactions,
    Queues,
    Tls,
    Mirror,
    Search,
    Archive,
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
        new("TLS", "How much goes in and out over TLS?",
            "One producer, or one reader, and one partition in the page cache. Neither broker fsyncs, or authenticates its clients.",
            [
                New(Feature.Tls, "write", "Writing over TLS", LoadKind.Ingest) with { Class = DurabilityClass.A },
                Preloaded(Feature.Tls, "read", "Reading over TLS", 1_000_000_000) with { Class = DurabilityClass.A },
            ]),
        new("MIRROR", "How fast does the mirror copy from Kafka, and how far does it lag?",
            "100 partitions. Kafka, LogBroker, the mirror and the clients share the machine.",
            [
                Mirrored(Preloaded(Feature.Mirror, "copy", "Mirror copies a topic from Kafka", 2_000_000_000)),
                Mirrored(New(Feature.Mirror, "lag", "Mirror follows Kafka at 20,000 records a second", LoadKind.FixedRate)) with
                {
                    RecordsPerSecond = 20_000,
                },
            ]),
        new("SEARCH", "How long does it take to find one record?",
            "Ten million JSON orders in the page cache, by a scan and then with the index. Kafka has no search.",
            [
                Preloaded(Feature.Search, "orders", "Search for one order", 1_400_000_000) with
                {
                    Partitions = 4,
                    ValueBytes = 140,
                    Warmup = TimeSpan.FromSeconds(3),
                },
            ]),
        new("ARCHIVE", "What do uploads cost producers, and how fast are archived records read?",
            "The store is a MinIO on the same cores and the same disk.",
            [
                New(Feature.Archive, "write", "Writing while the archive uploads", LoadKind.Ingest) with
                {
                    Partitions = 4,
                    Producers = 2,
                    Warmup = TimeSpan.FromSeconds(3),
                },
                Preloaded(Feature.Archive, "read", "Reading from the archive", 1_500_000_000),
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

    private static Scenario Preloaded(Feature feature, string name, string title, long bytes) =>
        New(feature, name, title, LoadKind.CatchUp) with { Consumers = 1, PreloadBytes = bytes, Warmup = TimeSpan.FromSeconds(8) };

    /// <summary>Java's producer needs room for a batch of each partition.</summary>
    private static Scenario Mirrored(Scenario scenario) =>
        scenario with { Partitions = 100, Consumers = 1, InFlightBytesMax = 64 * 1024 * 1024 };
}
