using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// The cluster's member list at one offset of the committed metadata log. Nodes store it and exchange it in handshakes, so a node knows
/// its peers before it has read that far, and can reach a leader or candidate that its own log does not name. Immutable.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
/// <param name="Cluster">The cluster.</param>
/// <param name="BootstrapVoters">The nodes that bootstrapped the cluster, with their directory ids at that time (R27).</param>
/// <param name="Members">The nodes that belong to it, in order of id. An address is "" while it is not known.</param>
/// <param name="Removed">The nodes that were removed. One that was added again is among the members too.</param>
/// <param name="Version">
/// How far the metadata log was applied: the list with the greater version wins. 0 until the cluster uses
/// <see cref="ClusterFeature.Membership"/>.
/// </param>
public sealed record ClusterMembers(
    ClusterId Cluster,
    IReadOnlyList<BootstrapVoter> BootstrapVoters,
    IReadOnlyList<ClusterNode> Members,
    IReadOnlyList<RemovedDirectory> Removed,
    long Version)
{
    /// <summary>Maximum number of members, and of removed nodes; the most recently removed are kept.</summary>
    public const int NodesMax = 4_096;

    /// <summary>
    /// How often the whole cluster was restored from backups; null while that is not known here. Each restore starts a new history, so
    /// versions are comparable only between lists with the same count.
    /// </summary>
    public int? Restores { get; init; }

    /// <summary>The last recovery from a lost majority. Only nodes that agree on it accept each other's member lists (R49).</summary>
    public RecoveryMark Recovery { get; init; }

    /// <summary>The epoch of a later recovery that left this node's directory out, or none. Stored, but never sent to peers.</summary>
    public Epoch FencedAt { get; init; }

    /// <summary>True once the members may differ from the bootstrap nodes.</summary>
    public bool HasDynamicMembership => Version > 0;

    /// <summary>True for a member.</summary>
    public bool Has(NodeId node) => Members.Any(m => m.Node == node);

    /// <summary>HOST:PORT of a member's peer API; "" when it is not known.</summary>
    public string AddressOf(NodeId node) => Members.FirstOrDefault(m => m.Node == node).PeerAddress ?? "";

    /// <summary>True if the node was removed and not added again, or if this is the directory that it had when it was removed.</summary>
    public bool IsRemoved(NodeId node, DirectoryId directory) =>
        Removed.Any(r => r.Node == node && (r.Directory == directory || !Has(node)));

    /// <summary>The reason why a node is rejected, and the remedy; null if it is accepted.</summary>
    public string? RefusalOf(NodeId node, DirectoryId directory)
    {
        if (IsRemoved(node, directory))
        {
            return $"node {node} was removed from the cluster: it must be started with an empty data directory, and added again with "
                + $"`logbroker cluster add-node {node} HOST:PORT`";
        }

        if (!Has(node))
        {
            return $"node {node} is not a member of the cluster: add it with `logbroker cluster add-node {node} HOST:PORT`, "
                + "where HOST:PORT is the address at which it will accept the other nodes";
        }

        return null;
    }

    /// <summary>The error and remedy for a peer whose member list has a different restore count; null otherwise.</summary>
    public string? ConflictWith(ClusterMembers theirs, NodeId self, NodeId peer)
    {
        if (!IsOfOtherHistory(theirs))
        {
            return null;
        }

        (NodeId restored, NodeId other) = Restores > theirs.Restores ? (self, peer) : (peer, self);
        return $"node {restored} belongs to a cluster that was restored with restored.signal, and node {other} has data from before that. "
            + $"If only node {restored} was to be restored, start node {restored} with an empty data directory. "
            + $"If the whole cluster was, start node {other} from its copy with that file, or empty if it was added later";
    }

    /// <summary>True when a restore of the whole cluster lies between two member lists.</summary>
    public bool IsOfOtherHistory(ClusterMembers other) =>
        Cluster == other.Cluster && Restores is { } own && other.Restores is { } theirs && own != theirs;

    /// <summary>True when the versions of two member lists refer to the same metadata log.</summary>
    public bool IsComparableTo(ClusterMembers other) => Cluster == other.Cluster && Recovery == other.Recovery && !IsOfOtherHistory(other);

    /// <summary>The copy for an unauthenticated non-member, which reveals only whether that node was removed.</summary>
    public ClusterMembers ForNonMember(NodeId node) =>
        this with { BootstrapVoters = [], Members = [], Removed = [.. Removed.Where(r => r.Node == node)] };

    /// <summary>True when both lists have the same nodes and addresses, and the same history of restores and recoveries.</summary>
    public bool HasSameNodes(ClusterMembers other) => HasDynamicMembership == other.HasDynamicMembership
        && (Restores, Recovery, FencedAt) == (other.Restores, other.Recovery, other.FencedAt)
        && Members.SequenceEqual(other.Members)
        && Removed.SequenceEqual(other.Removed);
}

/// <summary>A node that was removed, and the data directory that it had registered last.</summary>
public readonly record struct RemovedDirectory(NodeId Node, DirectoryId Directory);

/// <summary>The data that a node sends in a handshake, after both nodes have authenticated. Immutable.</summary>
/// <param name="Address">Its peer HOST:PORT according to its own configuration, or "".</param>
/// <param name="Members">Its cluster's member list; null while it has none.</param>
public sealed record HandshakeData(string Address, ClusterMembers? Members)
{
    /// <summary>The id of its pending recovery request, else null.</summary>
    public Guid? RecoveryRequest { get; init; }

    /// <summary>Handshake data without an address or members.</summary>
    public static HandshakeData Blank { get; } = new("", null);
}

/// <summary>The peers to which a transport keeps connections. Immutable.</summary>
/// <param name="OwnAddress">HOST:PORT at which this node is dialed; "" while that is not known.</param>
/// <param name="Others">The other nodes, in order of id. One whose address is "" is accepted, and not dialed.</param>
public sealed record PeerList(string OwnAddress, IReadOnlyList<ClusterNode> Others)
{
    /// <summary>
    /// The peers that have announced another address than the configured one, with that address. It is dialed when the configured one
    /// fails. An address from the metadata is never such a fallback, because a copy of a cluster would then dial the original.
    /// </summary>
    public IReadOnlyList<ClusterNode> Moved { get; init; } = [];

    /// <summary>The address that a node has in <see cref="Moved"/>, or null.</summary>
    public string? MovedTo(NodeId node) => Moved.FirstOrDefault(n => n.Node == node).PeerAddress;
}
