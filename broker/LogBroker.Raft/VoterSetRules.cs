using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>Set operations on voters. Pure and thread-safe. Rules: docs/internals/replication.md.</summary>
public static class VoterSetRules
{
    /// <summary>True for a single voter set that holds only this node (R40).</summary>
    public static bool IsOnly(this VoterSets voterSets, NodeId node) =>
        !voterSets.IsJoint && voterSets.Voters.Count == 1 && voterSets.Voters[0] == node;

    /// <summary>True when two lists have the same nodes, in any order.</summary>
    public static bool AreSame(IReadOnlyList<NodeId> one, IReadOnlyList<NodeId> other) =>
        one.Count == other.Count && one.All(other.Contains);

    /// <summary>True when a majority of a list fulfils a condition.</summary>
    public static bool HasMajority(IReadOnlyList<NodeId> list, Func<NodeId, bool> condition) =>
        list.Count(condition) >= Quorum.Majority(list.Count);

    /// <summary>
    /// R33: true for a valid transition between consecutive epochs. A single voter set keeps its nodes, and may gain a new set to form a
    /// joint configuration. A joint configuration must end with just its old or its new set.
    /// </summary>
    public static bool MayFollow(VoterSets before, VoterSets next) => before.IsJoint
        ? !next.IsJoint && (AreSame(before.Voters, next.Voters) || AreSame(before.Next, next.Voters))
        : AreSame(before.Voters, next.Voters);
}
