using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>Lists of voters as sets of nodes. Pure and thread-safe.</summary>
public static class VoterSets
{
    /// <summary>True for one list with this node alone (R40).</summary>
    public static bool IsOnly(this VoterLists lists, NodeId node) => !lists.IsJoint && lists.Voters.Count == 1 && lists.Voters[0] == node;

    /// <summary>True when two lists have the same nodes, in any order.</summary>
    public static bool AreSame(IReadOnlyList<NodeId> one, IReadOnlyList<NodeId> other) =>
        one.Count == other.Count && one.All(other.Contains);

    /// <summary>True when a majority of a list fulfils a condition.</summary>
    public static bool HasMajority(IReadOnlyList<NodeId> list, Func<NodeId, bool> condition) =>
        list.Count(condition) >= Quorum.Majority(list.Count);

    /// <summary>
    /// R33: true when one epoch may follow another with these lists. One list keeps its nodes, and may get a new list beside it. Of two
    /// lists either one stays alone.
    /// </summary>
    public static bool MayFollow(VoterLists before, VoterLists next) => before.IsJoint
        ? !next.IsJoint && (AreSame(before.Voters, next.Voters) || AreSame(before.Next, next.Voters))
        : AreSame(before.Voters, next.Voters);
}
