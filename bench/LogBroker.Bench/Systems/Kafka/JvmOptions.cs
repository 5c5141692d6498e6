namespace LogBroker.Bench.Systems.Kafka;

/// <summary>The options of every JVM that runs Kafka or one of its clients.</summary>
internal static class JvmOptions
{
    public const int ClientHeapMegabytes = 512;

    /// <summary>A fixed heap, and no file of counters in /tmp/hsperfdata_USER, which a killed JVM would leave behind.</summary>
    public static string[] For(int heapMegabytes) =>
    [
        FormattableString.Invariant($"-Xms{heapMegabytes}m"),
        FormattableString.Invariant($"-Xmx{heapMegabytes}m"),
        "-XX:+PerfDisableSharedMem",
    ];

    /// <summary>The same options, as the variable that Kafka's scripts read.</summary>
    public static Dictionary<string, string> Environment(int heapMegabytes) =>
        new() { ["KAFKA_HEAP_OPTS"] = string.Join(' ', For(heapMegabytes)) };
}
