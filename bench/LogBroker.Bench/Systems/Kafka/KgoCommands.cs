using System.Globalization;
using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>The arguments of <c>kgo-bench</c>. It makes a topic of its own in each run, which is kept to be verified.</summary>
internal static class KgoCommands
{
    public const int RoundRobinRate = 2_000_000;

    /// <summary>A millisecond's worth, the unit of the duration.</summary>
    private const int RoundRobinRecordsMin = RoundRobinRate / 1_000;

    /// <summary>Produce this many records as fast as it can, then read them.</summary>
    public static IReadOnlyList<string> Throughput(KafkaTarget target, Scenario scenario, long records) =>
    [
        .. Common(target, scenario),
        "-count", Text(records),
        "-producers", Text(scenario.Producers),
        "-buffered", Text(RecordsBuffered(scenario)),
    ];

    /// <summary>Open loop at the scenario's rate, its warm-up included in the length.</summary>
    public static IReadOnlyList<string> FixedRate(KafkaTarget target, Scenario scenario) =>
    [
        .. Common(target, scenario),
        "-rate", Text(scenario.RecordsPerSecond),
        "-producers", Text(scenario.Producers),
        "-duration", Milliseconds(scenario.Warmup + MeasuredTime(scenario)),
        "-warmup", Milliseconds(scenario.Warmup),
    ];

    /// <summary>
    /// So many records as fast as it can, each to the next partition, with a consumer at the tail. Only the open loop has that
    /// partitioner, so this is an open loop at a rate that no broker reaches.
    /// </summary>
    public static IReadOnlyList<string> RoundRobin(KafkaTarget target, Scenario scenario, long records) =>
    [
        .. Common(target, scenario),
        "-rate", Text(RoundRobinRate),
        "-min-rate-share", "0",
        "-duration", Milliseconds(TimeSpan.FromSeconds((double)Math.Max(records, RoundRobinRecordsMin) / RoundRobinRate)),
        "-producers", Text(scenario.Producers),
        "-buffered", Text(RecordsBuffered(scenario)),
    ];

    /// <summary>kgo-bench discards at most half of an open loop, so a longer warm-up lengthens the measured part.</summary>
    public static TimeSpan MeasuredTime(Scenario scenario) => scenario.Warmup > scenario.Duration ? scenario.Warmup : scenario.Duration;

    /// <summary>franz-go bounds records, not bytes.</summary>
    public static long RecordsBuffered(Scenario scenario) => scenario.Kind == LoadKind.Singles
        ? scenario.RecordsInFlight
        : Math.Max(1, scenario.InFlightBytesMax / scenario.ValueBytes);

    private static IEnumerable<string> Common(KafkaTarget target, Scenario scenario)
    {
        string config = string.Join(',', target.TopicConfigOf(scenario).Select(c => $"{c.Key}={c.Value}"));
        return
        [
            "-brokers", target.Address,
            .. scenario.Nodes > 1 ? (IEnumerable<string>)["-rf", Text(scenario.Nodes)] : [],
            "-prefix", target.TopicPrefix,
            "-keep",
            "-timeout", "20m",
            "bench",
            "-partitions", Text(scenario.Partitions),
            "-size", Text(scenario.ValueBytes),
            "-batch-bytes", Text(scenario.BatchBytesMax),
            "-linger", Milliseconds(scenario.Linger),
            .. config.Length > 0 ? (IEnumerable<string>)["-topic-config", config] : [],
        ];
    }

    private static string Milliseconds(TimeSpan time) => Text((long)time.TotalMilliseconds) + "ms";

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
