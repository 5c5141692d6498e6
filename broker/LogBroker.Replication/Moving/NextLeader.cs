using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>Predicts the next leader when a reassignment removes the current one, so that producers can connect in advance.</summary>
internal static class NextLeader
{
    /// <summary>The first reachable target node, voters first, as in <see cref="VoterChange"/>. None if the leader stays.</summary>
    public static NodeId Of(ReplicaContext replica, ReplicaAssignment target)
    {
        if (target.Nodes.Contains(replica.Self.Id))
        {
            return NodeId.None;
        }

        NodeId first = NodeId.None;
        for (int i = 0; i < target.Nodes.Count; i++)
        {
            NodeId node = target.Nodes[i];
            if (!replica.Env.Peers.IsReachable(node))
            {
                continue;
            }

            if (replica.Core.VoterConfig.Contains(node))
            {
                return node;
            }

            if (first == NodeId.None)
            {
                first = node;
            }
        }

        return first;
    }
}
