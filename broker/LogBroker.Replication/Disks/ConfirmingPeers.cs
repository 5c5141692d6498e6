using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>Decides which peers must confirm, after a start, that this node's data directory is not an outdated copy. Pure.</summary>
/// <param name="Self">The node.</param>
/// <param name="Others">The other members.</param>
/// <param name="Voters">The voters of the metadata log according to the local log; the old ones during a change.</param>
/// <param name="Controller">The node that claims to lead the metadata log, or none.</param>
public readonly record struct ConfirmingPeers(
    NodeId Self, IReadOnlyList<ClusterNode> Others, IReadOnlyList<NodeId> Voters, NodeId Controller)
{
    internal bool AreAll(HashSet<NodeId> responded) => Others.All(n => responded.Contains(n.Node));

    /// <summary>
    /// True when as many nodes have responded as an election needs: a majority of the members or of the metadata log's voters, or its
    /// leader, which has such a majority. So added nodes that are dead or were never started do not block a restart.
    /// </summary>
    internal bool AreEnough(HashSet<NodeId> responded)
    {
        NodeId self = Self;
        int members = 1 + Others.Count(n => responded.Contains(n.Node));
        int voters = Voters.Count(v => v == self || responded.Contains(v));
        bool isAllVoters = Voters.Count == Others.Count + 1 && Others.Select(n => n.Node).Append(self).All(Voters.Contains);
        return 2 * members > Others.Count + 1 || (!isAllVoters && (2 * voters > Voters.Count || responded.Contains(Controller)));
    }
}
