namespace LogBroker.Server.Configuration;

/// <summary>The configuration keys of work queues.</summary>
internal static class QueueKeys
{
    public static readonly ConfigKey Partitions = new("Queues:Partitions", ConfigType.Integer, "12",
        "The number of partitions of __share_group_state, which spread queues over coordinators. It applies only when the topic is "
        + "created, with the first queue.")
    { Min = 1, Max = 10_000, Sets = (s, n) => s with { Queues = s.Queues with { Partitions = (int)n } } };

    public static readonly ConfigKey MemoryMax = new("Queues:MemoryMax", ConfigType.Bytes, "256MiB",
        "Memory for the state of scheduled, blocked and held records, about 40 bytes each. One partition of one queue may use a "
        + "quarter. At the limit, later records stay in the log until earlier ones are finished.")
    { Min = 1024 * 1024, Sets = (s, n) => s with { Queues = s.Queues with { MemoryBytesMax = n } } };

    public static ConfigKey[] All => [Partitions, MemoryMax];
}
