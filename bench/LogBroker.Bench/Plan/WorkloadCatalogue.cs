namespace LogBroker.Bench.Plan;

/// <summary>A question, and the scenarios that answer it.</summary>
/// <param name="Id">Such as <c>W1</c>.</param>
/// <param name="Question">One line for <c>list</c> and the report.</param>
/// <param name="Why">What the answer is good for, and what it does not show.</param>
/// <param name="Scenarios">In the order in which they are run.</param>
public sealed record Workload(string Id, string Question, string Why, IReadOnlyList<Scenario> Scenarios);

/// <summary>The workloads that can be run: first those with one client for both brokers, then those that tune the SDK.</summary>
public static class WorkloadCatalogue
{
    public static IReadOnlyList<Workload> All { get; } =
    [
        new("KEYED", "What do records that are spread over many partitions get?",
            "Each record goes to the next partition, as records with keys do: the hard case for a broker that fsyncs.",
            [
                DefaultsScenarios.Keyed, DefaultsScenarios.KeyedAtFullSpeed, DefaultsScenarios.KeyedOverMany,
                DefaultsScenarios.KeyedOnThreeNodes,
            ]),
        new("LADDER", "How does latency grow with the load?",
            "The load of KEYED at growing rates, until the broker no longer keeps up.",
            [DefaultsScenarios.Ladder, DefaultsScenarios.LadderOnThreeNodes]),
        new("BULK", "How much goes in and out in large batches?",
            "The ceiling of one log, and the cost per record rather than per byte.",
            [
                DefaultsScenarios.Write, DefaultsScenarios.WriteOnThreeNodes, DefaultsScenarios.WriteSmall, DefaultsScenarios.PerfTest,
                DefaultsScenarios.Read, DefaultsScenarios.WriteWithTls,
            ]),
        new("SINGLE", "What does waiting for each acknowledgement cost?",
            "At the defaults LogBroker waits for an fsync each time, and Kafka does not.",
            [DefaultsScenarios.OneAtATime, DefaultsScenarios.OneAtATimeOnThreeNodes]),
        new("BACKLOG", "How long does a record take while a consumer drains a backlog from the disk?",
            "The backlog is not in the page cache, and is read at 150 MB/s.", [DefaultsScenarios.Backlog]),
        new("BACKFILL", "How long does a small record take while another topic is filled?",
            "Two producers write to 12 other partitions at full speed, up to 6 GB.", [DefaultsScenarios.Backfill]),
        new(SteadyScenarios.Id, "How long does a record take while retention deletes as much as is written?",
            "A steady rate for 10 s with small segments, or for 150 s beside a baseline that keeps all records.",
            [SteadyScenarios.Short, .. SteadyScenarios.Long]),
        new(ClientScenarios.Id, "What does the SDK give over Confluent.Kafka?",
            "Both against LogBroker: throughput, and the client's CPU and allocations.", [ClientScenarios.Write, ClientScenarios.Read]),
        new("W1", "How much can one producer write to one partition?",
            "The ceiling of one log: one batch stream, one file.", [OneProducer(DurabilityClass.A), OneProducer(DurabilityClass.B)]),
        new("W2", "What do many dirty files cost?",
            "Each file needs an fsync of its own.",
            [New("W2-B-64", DurabilityClass.B, "Four producers at full speed, 64 partitions") with { Partitions = 64, Producers = 4 }]),
        new("W3", "How many small records go in?",
            "Cost per record rather than per byte.",
            [
                New("W3-A-in", DurabilityClass.A, "Two producers at full speed, records of 100 bytes") with
                {
                    Partitions = 4, Producers = 2, ValueBytes = 100,
                },
            ]),
        new("W5", "How long does a record take at a rate that both brokers hold?",
            "Open loop, from the intended time of sending to the consumer, linger 0.",
            [FixedRate(DurabilityClass.A), FixedRate(DurabilityClass.B)]),
        new("W6", "What does one record at a time cost?",
            "A closed loop of one: the floor that fsync sets.",
            [Singles("W6-B", "One record at a time, waiting for each acknowledgement", 1)]),
        new("W7", "How well do many single records share an fsync?",
            "Group commit.", [Singles("W7-B-256", "256 callers, each waiting for its acknowledgement", 256)]),
        new("W8", "How fast does a consumer catch up?", "From the start of four partitions, with and without the SDK's ReuseBuffers.",
            [
                CatchUp("W8-warm-1", "One consumer reads 2 GiB from the page cache, and reuses its buffers") with { ReusesBuffers = true },
                CatchUp("W8-default-1", "One consumer reads 2 GiB from the page cache, and its records own their memory"),
            ]),
        new("W10", "How much goes in with three replicas?",
            "Three nodes share this machine's cores and disk: every byte is written three times.", [Replicated()]),

        // After the other loads of three nodes, because the restarted node is cold.
        new("W11", "What do producers notice when a node is lost?",
            "The longest wait of a record, at 500 records/s over six partitions.",
            [DefaultsScenarios.LeaderKilled, DefaultsScenarios.LeaderStopped]),
        new("W12", "What do idle partitions cost?", "The broker's CPU, with one consumer attached.", [Idle()]),
        new("START", "How soon does a broker with data serve again?", "Until each of 100 partitions responds.", [Restart()]),
        .. FeatureScenarios.Workloads,
    ];

    /// <summary>The scenarios of <c>--quick</c>.</summary>
    public static IReadOnlyList<string> Quick { get; } =
        [DefaultsScenarios.Keyed.Name, DefaultsScenarios.Ladder.Name, DefaultsScenarios.Write.Name];

    /// <summary>The scenarios that run when none is chosen.</summary>
    public static IReadOnlyList<string> Usual { get; } =
    [
        .. Quick, DefaultsScenarios.KeyedAtFullSpeed.Name, DefaultsScenarios.OneAtATime.Name, DefaultsScenarios.Backfill.Name,
        DefaultsScenarios.PerfTest.Name,
    ];

    /// <summary>The scenarios of one node whose figures depend on the disk. With a cloud volume they run there too.</summary>
    public static IReadOnlyList<string> BoundByDisk { get; } =
    [
        DefaultsScenarios.Keyed.Name, DefaultsScenarios.Backfill.Name, DefaultsScenarios.OneAtATime.Name, DefaultsScenarios.Write.Name,
        DefaultsScenarios.KeyedAtFullSpeed.Name, DefaultsScenarios.PerfTest.Name,
    ];

    /// <summary>The scenarios of <c>--full</c>, in the order of the published page. The others are for tuning.</summary>
    public static IReadOnlyList<string> Published { get; } =
    [
        DefaultsScenarios.KeyedOnThreeNodes.Name, DefaultsScenarios.LadderOnThreeNodes.Name, DefaultsScenarios.OneAtATimeOnThreeNodes.Name,
        DefaultsScenarios.WriteOnThreeNodes.Name, DefaultsScenarios.WriteWithTls.Name, DefaultsScenarios.LeaderKilled.Name,
        .. BoundByDisk, SteadyScenarios.Short.Name, DefaultsScenarios.Read.Name, ClientScenarios.Write.Name, ClientScenarios.Read.Name,
    ];

    private static Scenario New(string name, DurabilityClass durability, string title) => new()
    {
        Name = name,
        Title = title,
        Workload = name.Split('-')[0],
        Class = durability,
        Kind = LoadKind.Ingest,
        RunsOnAnyCluster = true,
        BrokerWarmup = BrokerSetup.WarmupOfOneNode,
        Duration = TimeSpan.FromSeconds(5),
    };

    private static Scenario OneProducer(DurabilityClass durability) =>
        New($"W1-{durability}", durability, "One producer at full speed, one partition") with { Warmup = TimeSpan.FromSeconds(2) };

    private static Scenario FixedRate(DurabilityClass durability) =>
        New($"W5-{durability}-5000", durability, "5,000 records/s over four partitions") with
        {
            Kind = LoadKind.FixedRate,
            Partitions = 4,
            Consumers = 1,
            RecordsPerSecond = 5_000,
            Linger = TimeSpan.Zero,
        };

    private static Scenario Singles(string name, string title, int recordsInFlight) => New(name, DurabilityClass.B, title) with
    {
        Kind = LoadKind.Singles,
        RecordsInFlight = recordsInFlight,
        Linger = TimeSpan.Zero,
    };

    private static Scenario CatchUp(string name, string title) => New(name, DurabilityClass.A, title) with
    {
        Kind = LoadKind.CatchUp,
        Partitions = 4,
        Producers = 2,
        Consumers = 1,
        PreloadBytes = 2L << 30,
        Warmup = TimeSpan.Zero,
    };

    private static Scenario Replicated() => New("W10-B", DurabilityClass.B, "One producer at full speed, three nodes") with
    {
        Nodes = 3,
        Partitions = 4,
        BytesWrittenMax = 1_000_000_000,
        BrokerWarmup = BrokerSetup.WarmupOfThreeNodes,
        RunsOnAnyCluster = false,
    };

    private static Scenario Idle() => New("W12-idle-256", DurabilityClass.A, "An idle broker with 256 partitions") with
    {
        Kind = LoadKind.Idle,
        Partitions = 256,
        Consumers = 1,
        Duration = TimeSpan.FromSeconds(10),
        RunsOnAnyCluster = false,
    };

    private static Scenario Restart() => New("START-kill", DurabilityClass.A, "A broker with 3 GB is killed and started again") with
    {
        Kind = LoadKind.Idle,
        Partitions = 100,
        Producers = 2,
        PreloadBytes = 3_000_000_000,
        BytesWrittenMax = 3_500_000_000,
        Duration = TimeSpan.FromSeconds(1),
        Warmup = TimeSpan.Zero,
        Restart = RestartKind.Kill,
        BrokerWarmup = TimeSpan.Zero,
        RunsOnAnyCluster = false,
    };
}
