using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Something that a node must support to read certain data or messages. Data that needs a new feature is written only when every member
/// supports it. The first use is recorded in the metadata, and from then on nodes without the feature are rejected.
/// Rule numbers refer to docs/internals/replication.md and docs/internals/transactions.md.
/// </summary>
/// <param name="Name">The name in the metadata log and on the wire. It never changes.</param>
public readonly record struct ClusterFeature(string Name)
{
    /// <summary>In use once nodes or replicas have changed. The metadata then has the peers' addresses (R44).</summary>
    public static ClusterFeature Membership { get; } = new("membership");

    /// <summary>Marked again by each recovery from a lost majority, which makes schema ids skip a range (R49).</summary>
    public static ClusterFeature Recovery { get; } = new("recovery");

    /// <summary>In use once a transactional id may exist (T25).</summary>
    public static ClusterFeature Transactions { get; } = new("transactions");

    /// <summary>In use once there may be records that only the archive has.</summary>
    public static ClusterFeature Archive { get; } = new("archive");

    /// <summary>In use once the metadata log may begin with a snapshot (R51).</summary>
    public static ClusterFeature Snapshots { get; } = new("snapshots");

    /// <summary>In use once a default was set, or a node relies on a stored one that its configuration lacks.</summary>
    public static ClusterFeature Defaults { get; } = new("defaults");

    /// <summary>In use once a queue has a time to live, has met a record that expires, or may have cancelled one.</summary>
    public static ClusterFeature ExpiryAndCancelling { get; } = new("expiry-and-cancelling");

    /// <summary>In use once an ACL may be stored with the cluster that a mirror has copied it from.</summary>
    public static ClusterFeature MirroredAcls { get; } = new("mirrored-acls");

    /// <summary>In use once a prefix of topic names has had a limit.</summary>
    public static ClusterFeature PrefixLimits { get; } = new("prefix-limits");

    /// <summary>In use once an ACL may deny something to a group. A node without the feature would ignore that ACL.</summary>
    public static ClusterFeature GroupDeny { get; } = new("group-deny");

    /// <summary>
    /// The features of 0.6.0. The handshake refuses a peer that lacks one, so nothing waits for them, and only five of them are marked
    /// as in use. Nodes of 0.6.0 need all names advertised, and ask the controller to mark the others too.
    /// </summary>
    public static IReadOnlyList<ClusterFeature> Baseline { get; } =
    [
        new("codecs"), new("classic-groups"), new("access"), Membership, new("topic-settings"), Recovery, new("peer-secret-tls"),
        Transactions, new("queues"), new("mirror"), new("schemas"), Archive, new("mirror-origins"), new("gaps"), new("any-first-sequence"),
        new("consumer-group-settings"), Snapshots, new("schema-enforcement"), new("filters"), new("caller-tickets"),
        new("partition-recovery"), new("fetches-on-both-links"), new("votes-on-both-links"), new("repair"),
    ];

    /// <summary>The features that this version supports. A new one is added here.</summary>
    public static IReadOnlyList<ClusterFeature> All { get; } =
        [.. Baseline, Defaults, ExpiryAndCancelling, MirroredAcls, PrefixLimits, GroupDeny];

    /// <summary>The message for a node that lacks a feature of <see cref="Baseline"/>.</summary>
    public static string UpgradeAdvice(NodeId node) =>
        $"node {node} runs a version before 0.6.0: upgrade all nodes to 0.6.0 first, or stop them all and upgrade them together";

    /// <inheritdoc/>
    public override string ToString() => Name;
}
