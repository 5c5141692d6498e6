using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Whose word a node that has started needs before it takes its disk for current. Pure.</summary>
/// <param name="Self">The node.</param>
/// <param name="Others">The other members.</param>
/// <param name="Voters">The voters of the metadata log as its own log says; the old ones during a change.</param>
/// <param name="Controller">Who says that it leads the metadata log, or none.</param>
internal readonly record struct DiskWitnesses(
    NodeId Self, IReadOnlyList<ClusterNode> Others, IReadOnlyList<NodeId> Voters, NodeId Controller)
{
    /// <summary>True when every other member has answered.</summary>
    public bool AreAll(HashSet<NodeId> answered) => Others.All(n => answered.Contains(n.Node));

    /// <summary>
    /// True when a restart has heard as many nodes as an election needs: a majority of the members, or of the voters of the metadata log,
    /// or its leader, who has such a majority. So added nodes that are dead or were never started keep nobody waiting.
    /// </summary>
    public bool AreEnough(HashSet<NodeId> answered)
    {
        NodeId self = Self;
        int members = 1 + Others.Count(n => answered.Contains(n.Node));
        int voters = Voters.Count(v => v == self || answered.Contains(v));
        bool isAllVoters = Voters.Count == Others.Count + 1 && Others.Select(n => n.Node).Append(self).All(Voters.Contains);
        return 2 * members > Others.Count + 1 || (!isAllVoters && (2 * voters > Voters.Count || answered.Contains(Controller)));
    }
}
