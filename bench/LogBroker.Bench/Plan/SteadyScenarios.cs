namespace LogBroker.Bench.Plan;

/// <summary>A broker as it runs for months: retention deletes as much as is written. Each load has a baseline that keeps all.</summary>
internal static class SteadyScenarios
{
    public const string Id = "STEADY";

    /// <summary>LogBroker's default, which Kafka is given too. Its own five minutes are longer than a run.</summary>
    public static readonly TimeSpan RetentionCheckInterval = TimeSpan.FromMinutes(1);

    private const int Mebibyte = 1024 * 1024;

    public static IReadOnlyList<Scenario> All { get; } =
    [
        .. BaselineAndRetention(nodes: 1, megabytesPerSecond: 80, segmentBytes: 128 * Mebibyte),
        .. BaselineAndRetention(nodes: 3, megabytesPerSecond: 25, segmentBytes: 32 * Mebibyte),
    ];

    /// <summary>The measured time has at least two checks of retention, whenever it begins.</summary>
    private static Scenario[] BaselineAndRetention(int nodes, int megabytesPerSecond, int segmentBytes)
    {
        string suffix = nodes == 1 ? "" : $"-{nodes}-nodes";
        string load = $"{megabytesPerSecond} MB/s over 12 partitions";
        var baseline = new Scenario
        {
            Name = $"{Id}-keep-all{suffix}",
            Title = $"{load}, keeping all records",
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
            BrokerWarmup = nodes == 1 ? BrokerSetup.WarmupOfOneNode : BrokerSetup.WarmupOfThreeNodes,
            Warmup = TimeSpan.FromSeconds(20),
            Duration = TimeSpan.FromSeconds(130),
            BytesWrittenMax = long.MaxValue, // the rate bounds it, and the kernel's write-back is part of this workload
        };
        Scenario retention = baseline with
        {
            Name = $"{Id}-retention{suffix}",
            Title = $"{load}, while retention deletes",
            RetentionBytes = segmentBytes,
        };
        return [baseline, retention];
    }
}
