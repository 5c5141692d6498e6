namespace LogBroker.Bench.Plan;

/// <summary>The main comparison: each broker at its defaults, and with the other's durability. The same client loads both.</summary>
internal static class DefaultsScenarios
{
    private const int Mebibyte = 1024 * 1024;

    public static Scenario Keyed { get; } =
        Spread("KEYED", "100-partitions", "10,000 records/s over 100 partitions");

    public static Scenario KeyedAtFullSpeed { get; } =
        Spread("KEYED", "100-partitions-max", "Four producers at full speed over 100 partitions") with
        {
            Kind = LoadKind.Tail,
            RecordsPerSecond = 0,
            Linger = TimeSpan.FromMilliseconds(5),
            Duration = TimeSpan.FromSeconds(4),
        };

    /// <summary>The rate is one that Kafka holds on two cores. It needs the long warm-up to create the logs.</summary>
    public static Scenario KeyedOverMany { get; } =
        Spread("KEYED", "1000-partitions", "2,000 records/s over 1,000 partitions") with
        {
            Partitions = 1_000,
            RecordsPerSecond = 2_000,
            Warmup = TimeSpan.FromSeconds(12),
            Duration = TimeSpan.FromSeconds(12),
        };

    public static Scenario Ladder { get; } =
        Spread("LADDER", "100-partitions", "A growing rate over 100 partitions") with
        {
            Kind = LoadKind.Ladder,
            ComparesDurability = false,
            RecordsPerSecond = 0,
            Warmup = TimeSpan.FromSeconds(2),
            Duration = TimeSpan.FromSeconds(2),
            BytesWrittenMax = 6_000_000_000,
        };

    public static Scenario Backlog { get; } =
        Spread("BACKLOG", "100-partitions", "10,000 records/s while a backlog is read from disk") with
        {
            PreloadBytes = 1_500_000_000,
            Warmup = TimeSpan.FromSeconds(4),
            Duration = TimeSpan.FromSeconds(4),
            RunsOnAnyCluster = false,
        };

    public static Scenario Backfill { get; } = New("BACKFILL", "small-topic", "200 small records/s while another topic is filled") with
    {
        Kind = LoadKind.FixedRate,
        Consumers = 1,
        RecordsPerSecond = 200,
        ValueBytes = 100,
        Linger = TimeSpan.Zero,
        BackfillPartitions = 12,
        BytesWrittenMax = 6_000_000_000,
        Duration = TimeSpan.FromSeconds(4),
    };

    public static Scenario Write { get; } = New("BULK", "write", "One producer at full speed, one partition");

    public static Scenario WriteSmall { get; } = New("BULK", "write-100-bytes", "Two producers at full speed, records of 100 bytes") with
    {
        Partitions = 4,
        Producers = 2,
        ValueBytes = 100,
    };

    public static Scenario Read { get; } = New("BULK", "read", "One consumer reads 1 GB from the page cache") with
    {
        Kind = LoadKind.CatchUp,
        ComparesDurability = false,
        ComparesVerification = true,
        Consumers = 1,
        PreloadBytes = 1_000_000_000,
        Warmup = TimeSpan.Zero,
    };

    public static Scenario OneAtATime { get; } = New("SINGLE", "record", "One record at a time, waiting for each acknowledgement") with
    {
        Kind = LoadKind.Singles,
        RecordsInFlight = 1,
        Linger = TimeSpan.Zero,
    };

    public static Scenario PerfTest { get; } = New("BULK", "perf-test", "kafka-producer-perf-test.sh at its defaults") with
    {
        HasToolDefaults = true,
        BytesWrittenMax = 400_000 * 1024,
        Warmup = TimeSpan.Zero,
        Duration = TimeSpan.FromSeconds(6),
    };

    /// <summary>A load that three Kafka nodes hold on two cores.</summary>
    public static Scenario KeyedOnThreeNodes { get; } = OnThreeNodes(Keyed) with
    {
        Title = "500 records/s over 100 partitions",
        Producers = 1,
        RecordsPerSecond = 500,
        Warmup = TimeSpan.FromSeconds(5),
        Duration = TimeSpan.FromSeconds(5),
    };

    /// <summary>Each step is <see cref="KeyedOnThreeNodes"/> at a higher rate.</summary>
    public static Scenario LadderOnThreeNodes { get; } = OnThreeNodes(Ladder) with
    {
        Producers = KeyedOnThreeNodes.Producers,
        Warmup = KeyedOnThreeNodes.Warmup,
        Duration = KeyedOnThreeNodes.Duration,
        BytesWrittenMax = 2_000_000_000,
    };

    public static Scenario OneAtATimeOnThreeNodes { get; } = OnThreeNodes(OneAtATime);

    public static Scenario WriteOnThreeNodes { get; } = OnThreeNodes(Write) with
    {
        Title = "One producer at full speed, 12 partitions",
        Partitions = 12,
        BytesWrittenMax = 700_000_000,
    };

    public static Scenario WriteWithTls { get; } = WriteOnThreeNodes with
    {
        Name = WriteOnThreeNodes.Name + "-tls",
        Title = "One producer at full speed with TLS, 12 partitions",
        HasTls = true,
    };

    public static Scenario LeaderKilled { get; } = Failover("kill", "A node that leads partitions is killed", RestartKind.Kill);

    public static Scenario LeaderStopped { get; } = Failover("term", "A node that leads partitions is shut down", RestartKind.Clean);

    /// <summary>
    /// Four producers send each record to the next partition, and one consumer reads them all. The warm-up also covers the time in which
    /// Kafka still creates the logs of a new topic.
    /// </summary>
    private static Scenario Spread(string workload, string shape, string title) => New(workload, shape, title) with
    {
        Kind = LoadKind.FixedRate,
        IsRoundRobin = true,
        Partitions = 100,
        Producers = 4,
        Consumers = 1,
        RecordsPerSecond = 10_000,
        Linger = TimeSpan.FromMilliseconds(1),
        Warmup = TimeSpan.FromSeconds(3),
        Duration = TimeSpan.FromSeconds(3),
    };

    private static Scenario New(string workload, string shape, string title) => new()
    {
        Name = $"{workload}-{shape}",
        Title = title,
        Workload = workload,
        Class = DurabilityClass.Defaults,
        Kind = LoadKind.Ingest,
        IsSameClient = true,
        ComparesDurability = true,
        RunsOnAnyCluster = true,
        BrokerWarmup = BrokerSetup.WarmupOfOneNode,
        Warmup = TimeSpan.FromSeconds(1),
        Duration = TimeSpan.FromSeconds(2),
        BytesWrittenMax = 1_200_000_000, // so little that the kernel writes nothing back by itself
    };

    private static Scenario OnThreeNodes(Scenario scenario) => scenario with
    {
        Name = scenario.Name + "-3-nodes",
        Nodes = 3,
        BrokerWarmup = BrokerSetup.WarmupOfThreeNodes,
        Duration = TimeSpan.FromSeconds(3),
        RunsOnAnyCluster = false,
    };

    private static Scenario Failover(string shape, string title, RestartKind end) => OnThreeNodes(New("W11", shape, title)) with
    {
        Name = $"W11-{shape}",
        Kind = LoadKind.Failover,
        ComparesDurability = false,
        Partitions = 6,
        IsRoundRobin = true,
        RecordsPerSecond = 500,
        InFlightBytesMax = 64 * Mebibyte, // a client that waits for a leader is not to block
        NodeEnd = end,
        Warmup = TimeSpan.FromSeconds(3),
        Duration = TimeSpan.FromSeconds(3),
    };
}
