using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The cluster's members, from bootstrap and the metadata log. Immutable; an unchanged list stays the same object.</summary>
/// <param name="Members">
/// The founders and the nodes that were added ("admitted") later, in order of id. Each has the peer address with which it was last added
/// or last registered with the controller; "" before either.
/// </param>
/// <param name="Founders">The members that bootstrapped the cluster.</param>
/// <param name="Leaving">The members that are removed as soon as they have no replicas.</param>
/// <param name="Removed">In order of removal. An entry stays if its id is added again: the old data directory may never rejoin.</param>
/// <param name="ChangedAt">Offset of the last node join, removal, or start or cancellation of a removal; -1 for none.</param>
public sealed record MemberList(
    IReadOnlyList<ClusterNode> Members,
    IReadOnlyList<NodeId> Founders,
    IReadOnlyList<NodeId> Leaving,
    IReadOnlyList<RemovedDirectory> Removed,
    long ChangedAt)
{
    /// <summary>The member list at cluster bootstrap.</summary>
    public static MemberList Of(IReadOnlyList<NodeId> founders) =>
        new([.. founders.OrderBy(n => n.Value).Select(n => new ClusterNode(n, ""))], founders, [], [], VoterSets.NoReassignment);

    /// <summary>True for a member.</summary>
    public bool Has(NodeId node) => Members.Any(m => m.Node == node);

    /// <summary>True for a member that is not leaving.</summary>
    public bool IsStaying(NodeId node) => Has(node) && !Leaving.Contains(node);

    /// <summary>True for a node that was removed and not added again.</summary>
    public bool IsRemoved(NodeId node) => !Has(node) && Removed.Any(r => r.Node == node);

    /// <summary>Counts founders and registered nodes that are not leaving. An added node that has not registered may never start.</summary>
    public int CountStaying(IEnumerable<NodeRecord> registered) => Founders.Union(registered.Select(r => r.Node)).Except(Leaving).Count();

    internal MemberList Admit(NodeId node, string address) => Members.Contains(new ClusterNode(node, address)) ? this : this with
    {
        Members = [.. Members.Where(m => m.Node != node).Append(new ClusterNode(node, address)).OrderBy(m => m.Node.Value)],
    };

    internal MemberList Registered(NodeRecord node, bool isFirst, long offset) =>
        Admit(node.Node, node.PeerAddress) with { ChangedAt = isFirst && !Founders.Contains(node.Node) ? offset : ChangedAt };

    internal MemberList Leave(NodeId node, bool isLeaving, long offset) => !Has(node) ? this : this with
    {
        Leaving = [.. (isLeaving ? Leaving.Union([node]) : Leaving.Except([node])).OrderBy(n => n.Value)],
        ChangedAt = offset,
    };

    internal MemberList Remove(NodeId node, DirectoryId directory, long offset) => !Has(node) ? this : new MemberList(
        [.. Members.Where(m => m.Node != node)],
        [.. Founders.Except([node])],
        [.. Leaving.Except([node])],
        [.. Removed, new RemovedDirectory(node, directory)],
        offset);
}
