using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>What wishes and outcomes ask of the replica of one node (R37, R39). Pure.</summary>
internal static class HostingRule
{
    /// <summary>
    /// The change number that the replica must be made or kept for: that of the newest wish that names the node. A leader takes it into a
    /// list only then (R38). None for a node that is in the outcome and in every wish since, for it never leaves the lists; and none for
    /// the metadata log, which is never deleted.
    /// </summary>
    public static long WantedFor(PartitionInfo partition, NodeId node)
    {
        IReadOnlyList<VoterWish> open = partition.Wishes.Open;
        bool staysVoter = partition.Nodes.Contains(node) && open.All(w => w.Nodes.Contains(node));
        VoterWish? newest = staysVoter || partition.IsMetadata ? null : open.LastOrDefault(w => w.Nodes.Contains(node));
        return newest?.Change ?? VoterLists.NoChange;
    }

    /// <summary>True when the replica is to be deleted. Old metadata deletes nothing, and every node keeps the metadata log.</summary>
    /// <param name="partition">The partition, as far as this node has read the metadata.</param>
    /// <param name="node">This node.</param>
    /// <param name="madeFor">The change number in the replica's identity.</param>
    /// <param name="lists">
    /// The lists of the replica's last row, or null. After a lost disk or state store only they show that it came back by a later wish.
    /// </param>
    public static bool Deletes(PartitionInfo partition, NodeId node, long madeFor, VoterLists? lists) => !partition.IsMetadata
        && partition.Change > madeFor
        && !partition.Names(node)
        && !(lists is not null && lists.Change > partition.Change && lists.Contains(node));
}
