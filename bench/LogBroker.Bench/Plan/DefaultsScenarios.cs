using System.Globalization;

namespace LogBroker.Bench.Plan;

/// <summary>
/// The loads that are hard for a broker that fsyncs, with every broker at its defaults. Each record goes to the next partition, as
/// records with keys do, so a request holds many small batches. One consumer reads them all.
/// </summary>
internal static class DefaultsScenarios
{
    /// <summary>The workload that compares LogBroker with itself: without fsync, and with an earlier build.</summary>
    public const string FsyncWorkload = "FSYNC";

    private const int Mebibyte = 1024 * 1024;

    /// <summary>Of all producers together.</summary>
    private const int UnthrottledBytesInFlight = 16 * Mebibyte;

    private static readonly int[] NodeCounts = [1, 3];
    private static readonly int[] PartitionCounts = [100, 1_000];
    private static readonly int[] ProducerCounts = [4, 50];

    public static IReadOnlyList<Scenario> Keyed { get; } =
    [
        .. from nodes in NodeCounts
           from partitions in PartitionCounts
           from producers in ProducerCounts
           from isUnthrottled in (bool[])[false, true]
           select KeyedLoad(nodes, partitions, producers, isUnthrottled),
    ];

    public static IReadOnlyList<Scenario> Retention { get; } =
    [
        .. NodeCounts.Select(nodes => New("RETENTION", "10-partitions", nodes, 10) with
        {
            // At either rate, the first segments are due when the warm-up ends.
            RecordsPerSecond = nodes == 1 ? 10_000 : 5_000,
            RetentionBytes = nodes == 1 ? 2 * Mebibyte : Mebibyte,
            Warmup = TimeSpan.FromSeconds(4),
        }),
    ];

    public static IReadOnlyList<Scenario> Backlog { get; } =
        [.. NodeCounts.Select(nodes => New("BACKLOG", "100-partitions", nodes, 100) with { PreloadBytes = 1_200_000_000 })];

    public static IReadOnlyList<Scenario> Fsync { get; } =
    [
        .. PartitionCounts.Select(partitions => New(FsyncWorkload, Text($"{partitions}-partitions"), 1, partitions) with
        {
            Producers = 1,
            RecordsPerSecond = 10_000,
            SteadyWarmupMax = TimeSpan.FromSeconds(4),
        }),
    ];

    private static Scenario KeyedLoad(int nodes, int partitions, int producers, bool isUnthrottled)
    {
        string shape = Text($"{partitions}-partitions-{producers}-producers");
        if (isUnthrottled)
        {
            return New("KEYED", shape + "-max", nodes, partitions) with
            {
                Kind = LoadKind.Tail,
                Producers = producers,
                RecordsPerSecond = 0,
                Linger = TimeSpan.FromMilliseconds(5),
                InFlightBytesMax = UnthrottledBytesInFlight / producers,
            };
        }

        return New("KEYED", shape, nodes, partitions) with { Producers = producers };
    }

    private static Scenario New(string workload, string shape, int nodes, int partitions) => new()
    {
        Name = nodes == 1 ? $"{workload}-{shape}" : Text($"{workload}-{shape}-{nodes}-nodes"),
        Workload = workload,
        Class = DurabilityClass.Defaults,
        Kind = LoadKind.FixedRate,
        IsSameClient = true,
        Nodes = nodes,
        Partitions = partitions,
        Producers = 4,
        Consumers = 1,
        RecordsPerSecond = RateThatKafkaHolds(nodes, partitions),
        Linger = TimeSpan.FromMilliseconds(1),
        SteadyWarmupMax = TimeSpan.FromSeconds(nodes == 1 ? 30 : 45),
        Warmup = TimeSpan.FromSeconds(2),
        Duration = TimeSpan.FromSeconds(4),
    };

    /// <summary>On two cores, which the nodes share with the client.</summary>
    private static int RateThatKafkaHolds(int nodes, int partitions) => (nodes, partitions) switch
    {
        (1, <= 100) => 10_000,
        (1, _) => 2_000,
        (_, <= 100) => 500,
        _ => 200,
    };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
