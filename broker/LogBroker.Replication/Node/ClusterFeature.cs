namespace LogBroker.Replication;

/// <summary>
/// Features that version 0.1.0 cannot read. Data that needs a feature is written only when every configured node supports it.
/// The first use is recorded in the metadata, and from then on nodes without the feature are rejected.
/// Rule numbers refer to docs/internals/replication.md and docs/internals/transactions.md.
/// </summary>
public enum ClusterFeature
{
    /// <summary>
    /// Batches that are compressed by snappy, lz4 or zstd. A node of 0.1.0 would replicate and serve them, but reject them from producers,
    /// omit their keys from tables, and never compact their records.
    /// </summary>
    Codecs,

    /// <summary>
    /// Records of groups with members of the classic protocol, key version 2 in <c>__consumer_offsets</c>. A node of 0.1.0 that leads a
    /// partition with such a record would serve none of the partition's groups.
    /// </summary>
    ClassicGroups,

    /// <summary>Users, ACLs and quotas: records of kind 10 in the metadata log, at which a node of 0.1.0 would stop.</summary>
    Access,

    /// <summary>Membership changes: epoch markers with voter sets, which 0.1.0 treats as damage, and metadata records (R44).</summary>
    Membership,

    /// <summary>
    /// Topic settings that a node of 0.1.0 would ignore: recompression with its metadata record of kind 17, min.insync.replicas above a
    /// majority, and values outside that version's ranges, for which it would use the default.
    /// </summary>
    TopicSettings,

    /// <summary>A recovery from a lost majority: metadata records of kind 18, and the fencing of lost directories (R49).</summary>
    Recovery,

    /// <summary>
    /// Peers authenticate with the shared secret on TLS connections too. Stores no data, so it is never marked as in use.
    /// </summary>
    PeerSecretOverTls,

    /// <summary>
    /// Transactional batches and markers, whose aborted records an older node would serve, and their peer messages (T25).
    /// </summary>
    Transactions,

    /// <summary>Work queues: metadata records of kind 19, their peer messages, and retention that waits for them.</summary>
    Queues,

    /// <summary>Mirror topics, to which an older node would let producers write, and the group offsets that a mirror has copied.</summary>
    Mirror,

    /// <summary>The schema registry: metadata records of kind 20, and its peer messages.</summary>
    Schemas,

    /// <summary>Records that only the archive has, which an older node would report as deleted: metadata records of kind 21.</summary>
    Archive,

    /// <summary>The topic key mirror.origins. An older controller would refuse to change, and so to promote, a topic that has it.</summary>
    MirrorOrigins,

    /// <summary>The offsets that a forced promotion has skipped: metadata records of kind 22.</summary>
    Gaps,

    /// <summary>
    /// A Kafka producer without state may start at any sequence. An older leader would acknowledge a batch before that start as a
    /// duplicate. Stores nothing that older nodes cannot read, so it is never marked as in use.
    /// </summary>
    AnyFirstSequence,

    /// <summary>A consumer group's own timeouts. An older node would ignore them, and refuse to change the group's settings.</summary>
    ConsumerGroupSettings,

    /// <summary>A metadata log that begins with a snapshot: metadata records of kinds 23 and 24, and their peer message (R51).</summary>
    Snapshots,

    /// <summary>The topic keys of schema enforcement. An older leader would accept every record.</summary>
    SchemaEnforcement,

    /// <summary>The filters of consumer groups and queues. An older leader would ignore them, and deliver every record.</summary>
    Filters,

    /// <summary>The gRPC listener accepts the tickets of HTTP callers. Stores no data, so it is never marked as in use.</summary>
    CallerTickets,

    /// <summary>The recovery of one partition while the cluster runs: metadata records of kind 25, and a peer message (R58).</summary>
    PartitionRecovery,

    /// <summary>Fetches and small fetch responses may come on both links of a peer. Stores no data, so it is never in use.</summary>
    FetchesOnBothLinks,

    /// <summary>Responses to vote requests may come on both links of a peer. Stores no data, so it is never in use.</summary>
    VotesOnBothLinks,

    /// <summary>The peer messages that copy a damaged batch (R64). Stores no data, so it is never in use.</summary>
    Repair,
}

/// <summary>The feature names used in the metadata log and on the wire. They never change.</summary>
public static class ClusterFeatureName
{
    private static readonly string[] Names =
    [
        "codecs", "classic-groups", "access", "membership", "topic-settings", "recovery", "peer-secret-tls", "transactions", "queues",
        "mirror", "schemas", "archive", "mirror-origins", "gaps", "any-first-sequence", "consumer-group-settings", "snapshots",
        "schema-enforcement", "filters", "caller-tickets", "partition-recovery", "fetches-on-both-links", "votes-on-both-links",
        "repair",
    ];

    /// <summary>The features that this version supports.</summary>
    public static IReadOnlyList<ClusterFeature> All { get; } = [.. Names.Select((_, at) => (ClusterFeature)at)];

    /// <summary>The name of a feature.</summary>
    public static string Of(ClusterFeature feature) => Names[(int)feature];

    /// <summary>The feature of a name, or null for one that this version does not know.</summary>
    public static ClusterFeature? Find(string name)
    {
        int index = Array.IndexOf(Names, name);
        return index >= 0 ? (ClusterFeature)index : null;
    }
}
