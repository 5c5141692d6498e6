namespace LogBroker.Bench.Plan;

/// <summary>A broker as it runs for months: retention deletes as much as is written.</summary>
internal static class SteadyScenarios
{
    public const string Id = "STEADY";

    private const int Mebibyte = 1024 * 1024;

    /// <summary>The published load. Its segments are so small that retention deletes several of each partition within seconds.</summary>
    public static Scenario Short { get; } = WithRetention(nodes: 1, megabytesPerSecond: 40, segmentBytes: 6 * Mebibyte) with
    {
        Name = $"{Id}-retention-short",
        ComparesDurability = true,
        Warmup = TimeSpan.FromSeconds(3),
        Duration = TimeSpan.FromSeconds(7),
    };

    /// <summary>Loads of minutes, each after a baseline that keeps all records.</summary>
    public static IReadOnlyList<Scenario> Long { get; } =
    [
        .. BaselineAndRetention(nodes: 1, megabytesPerSecond: 80, segmentBytes: 128 * Mebibyte),
        .. BaselineAndRetention(nodes: 3, megabytesPerSecond: 25, segmentBytes: 32 * Mebibyte),
    ];

    private static Scenario[] BaselineAndRetention(int nodes, int megabytesPerSecond, int segmentBytes)
    {
        Scenario retention = WithRetention(nodes, megabytesPerSecond, segmentBytes);
        Scenario baseline = retention with
        {
            Name = NameOf("keep-all", nodes),
            Title = $"{megabytesPerSecond} MB/s over 12 partitions, keeping all records",
            RetentionBytes = null,
        };
        return [baseline, retention];
    }

    private static string NameOf(string shape, int nodes) => nodes == 1 ? $"{Id}-{shape}" : $"{Id}-{shape}-{nodes}-nodes";

    /// <summary>The measured time has at least two checks of retention, whenever it begins.</summary>
    private static Scenario WithRetention(int nodes, int megabytesPerSecond, int segmentBytes) =>
        new()
        {
            Name = NameOf("retention", nodes),
            Title = $"{megabytesPerSecond} MB/s over 12 partitions, while retention deletes",
            Workload = Id,
            Class = DurabilityClass.Defaults,
            Kind = LoadKind.FixedRate,
            IsSameClient = true,
            IsRoundRobin = true,
            Nodes = nodes,
            Partitions = 12,
            Consumers = 1,
            ValueBytes = 1_000,
            RecordsPerSecond = megabytesPerSecond * 1_000,
            BatchBytesMax = 960 * 1024, // within the default message.max.bytes, so it can share a warm Kafka
            Linger = TimeSpan.FromMilliseconds(1),
            SegmentBytes = segmentBytes,
            RetentionBytes = segmentBytes,
            BrokerWarmup = nodes == 1 ? BrokerSetup.WarmupOfOneNode : BrokerSetup.WarmupOfThreeNodes,
            Warmup = TimeSpan.FromSeconds(20),
            Duration = TimeSpan.FromSeconds(130),
            BytesWrittenMax = long.MaxValue, // the rate bounds it, and the kernel's write-back is part of this workload
        };
}
