namespace LogBroker.Protocol;

/// <summary>
/// Who votes from an epoch row on (R31): one list, or during a change the old and the new one. Each has the preferred leader first.
/// Immutable; equal by content.
/// </summary>
/// <param name="Voters">The list; the old one during a change.</param>
/// <param name="Next">The new list; empty when there is one list.</param>
/// <param name="Change">Offset of the metadata record that asked for the last change, or <see cref="NoChange"/>.</param>
public sealed record VoterLists(IReadOnlyList<NodeId> Voters, IReadOnlyList<NodeId> Next, long Change)
{
    /// <summary>Most nodes in one list.</summary>
    public const int NodesMax = 63;

    /// <summary>The change number of voters that were never changed.</summary>
    public const long NoChange = -1;

    /// <summary>True during a change: whatever needs a majority needs one of each list (R32).</summary>
    public bool IsJoint => Next.Count > 0;

    /// <summary>Everybody in either list, each once, the old list first.</summary>
    public IEnumerable<NodeId> All => Voters.Union(Next);

    /// <summary>One list.</summary>
    public static VoterLists Of(IReadOnlyList<NodeId> voters, long change = NoChange) => new(voters, [], change);

    /// <summary>True when a node is in either list.</summary>
    public bool Contains(NodeId node) => Voters.Contains(node) || Next.Contains(node);

    /// <inheritdoc/>
    public bool Equals(VoterLists? other) =>
        other is not null && Change == other.Change && Voters.SequenceEqual(other.Voters) && Next.SequenceEqual(other.Next);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Change, Voters.Count, Next.Count);

    /// <summary>Such as <c>{1,2,3}</c> or <c>{1,2,3>4,5,6}</c>.</summary>
    public override string ToString() => $"{{{string.Join(',', Voters)}{(IsJoint ? ">" : "")}{string.Join(',', Next)}}}";
}
