using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>A partition with no replica on this node; its leader is known from heartbeats. Thread-safe.</summary>
public sealed class RemotePartition(PartitionId id, PeerRouter peers, Func<NodeId, string?> clientAddressOf)
{
    /// <summary>The leader, as reported in its own heartbeats.</summary>
    public ReplicaView View
    {
        get
        {
            KnownLeader leader = peers.Liveness?.LeaderOf(id) ?? default;
            string detail = leader.Node == NodeId.None ? "no leader is known" : $"node {leader.Node} leads it";
            return new ReplicaView(leader.Node, leader.Epoch, false, detail);
        }
    }

    public BrokerError NotLeader(TopicPartition name)
    {
        ReplicaView view = View;
        return PartitionErrors.NotLeader(name, view, clientAddressOf(view.Leader));
    }

    /// <summary>The error for requests while this node's own replica is closed because of damage.</summary>
    public BrokerError Quarantined(TopicPartition name, LogDamage damage)
    {
        ReplicaView view = View;
        return PartitionErrors.QuarantinedWithPeers(name, damage, view, clientAddressOf(view.Leader));
    }
}
