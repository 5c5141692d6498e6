using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Report;

/// <summary>What an acknowledgement promises in a durability class.</summary>
internal static class Promise
{
    public const string OfDefaults =
        "At their defaults, LogBroker acknowledges a record after an fsync on a majority of its replicas, so the record survives a power "
        + "failure of all nodes. Kafka is designed to rely on replication and not on fsync: it acknowledges from the page cache of its "
        + "in-sync replicas, so the record survives a crashed process, but can be lost if those replicas lose power together.";

    public static string WordsOf(DurabilityClass durability, bool skipsVerification) =>
        skipsVerification ? "neither verifies" : WordsOf(durability);

    private static string WordsOf(DurabilityClass durability) => durability switch
    {
        DurabilityClass.Defaults => "defaults",
        DurabilityClass.B => "both fsync",
        DurabilityClass.A => "neither fsyncs",
        _ => throw new ArgumentOutOfRangeException(nameof(durability), durability, "unknown class"),
    };
}
