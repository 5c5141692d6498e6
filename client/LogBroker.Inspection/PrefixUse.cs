using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Compares the use of a prefix with its limits. Pure.</summary>
internal static class PrefixUse
{
    public const string Partitions = "partitions";
    public const string Bytes = "bytes";
    public const string MinReplicas = "min-replicas";
    public const string AllowMemory = "allow-memory";

    public static readonly string[] Keys = [Partitions, Bytes, MinReplicas, AllowMemory];

    /// <summary>The keys of the limits that the prefix breaks.</summary>
    public static string[] Exceeded(PrefixUsageDescription usage) =>
    [
        .. Keys.Where(key => key switch
        {
            Partitions => usage.Partitions > usage.Limits.PartitionsMax,
            Bytes => usage.Bytes > usage.Limits.BytesMax,
            MinReplicas => usage.Partitions > 0 && usage.FewestReplicas < usage.Limits.ReplicasMin,
            _ => usage.MemoryTopics > 0 && !usage.Limits.AllowsMemoryDurability,
        }),
    ];

    /// <summary>Null if the prefix is within its limits.</summary>
    public static string? WarningOf(PrefixUsageDescription usage)
    {
        string[] exceeded = Exceeded(usage);
        string effect = exceeded.Contains(Bytes) ? ", so its producers are refused" : "";
        return exceeded.Length == 0 ? null : $"the prefix already breaks {string.Join(", ", exceeded)}{effect}";
    }
}
