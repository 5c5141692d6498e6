using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Guesses who will lead when a move takes a partition from its leader, so that producers can connect to it in time.</summary>
internal static class NextLeader
{
    /// <summary>
    /// The first wanted node that is heard, and before it the first that votes already: the order in which <see cref="VoterChange"/> looks
    /// for a successor. None when the leader stays.
    /// </summary>
    public static NodeId Of(ReplicaContext replica, VoterWish wish)
    {
        if (wish.Nodes.Contains(replica.Env.Node))
        {
            return NodeId.None;
        }

        NodeId first = NodeId.None;
        for (int i = 0; i < wish.Nodes.Count; i++)
        {
            NodeId node = wish.Nodes[i];
            if (!replica.Env.Peers.IsHeard(node))
            {
                continue;
            }

            if (replica.Core.Lists.Contains(node))
            {
                return node;
            }

            first = first == NodeId.None ? node : first;
        }

        return first;
    }
}
