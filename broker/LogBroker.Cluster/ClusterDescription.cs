using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Describes a cluster as one node sees it. Immutable.</summary>
/// <param name="Cluster">The cluster, or null while it is not formed.</param>
/// <param name="Self">The reporting node.</param>
/// <param name="Controller">The leader of the metadata log, or none.</param>
/// <param name="Nodes">All members in order of id; one in a single-node cluster.</param>
/// <param name="Partitions">All partitions, internal ones included, in order of topic and number.</param>
public sealed record ClusterDescription(
    ClusterId? Cluster,
    NodeId Self,
    NodeId Controller,
    IReadOnlyList<NodeDescription> Nodes,
    IReadOnlyList<ClusterPartition> Partitions)
{
    /// <summary>Nodes that were removed and not added again.</summary>
    public IReadOnlyList<NodeId> Removed { get; init; } = [];
}

/// <summary>Describes a node.</summary>
/// <param name="Node">The node.</param>
/// <param name="Registered">Its registration, or null if it has never registered.</param>
/// <param name="PeerAddress">HOST:PORT of its peer API as it is dialed; "" in a single-node cluster.</param>
/// <param name="IsHeard">True for this node, and for peers that are reachable in both directions.</param>
/// <param name="SilentMs">Milliseconds since its last heartbeat; 0 when it is reachable, -1 if it never was.</param>
/// <param name="IsDraining">True when it should not lead any partition.</param>
public sealed record NodeDescription(
    NodeId Node, NodeRecord? Registered, string PeerAddress, bool IsHeard, long SilentMs, bool IsDraining)
{
    /// <summary>True when it is removed as soon as it has no replicas.</summary>
    public bool IsBeingRemoved { get; init; }
}

/// <summary>Describes a partition.</summary>
/// <param name="Name">The partition.</param>
/// <param name="Leader">Its leader as far as this node knows, or none.</param>
/// <param name="LeaderEpoch">The epoch of that leader.</param>
/// <param name="Replicas">Its current assignment, the preferred leader first; near the end of a move also its new leader.</param>
/// <param name="Progress">Each replica's progress, when this node leads the partition; empty otherwise.</param>
/// <param name="State">As this node sees it.</param>
/// <param name="Detail">What is wrong, in one sentence; "" when nothing is.</param>
public sealed record ClusterPartition(
    TopicPartition Name,
    NodeId Leader,
    Epoch LeaderEpoch,
    IReadOnlyList<NodeId> Replicas,
    IReadOnlyList<ReplicaProgress> Progress,
    PartitionState State,
    string Detail);

/// <summary>A replica's progress, as its leader sees it.</summary>
/// <param name="Node">The replica.</param>
/// <param name="IsInSync">True when it is reachable, has a vote, and lags by at most 10,000 records or less than two seconds.</param>
/// <param name="LagRecords">Records of the leader that it has not reported as durable.</param>
/// <param name="LagMs">Milliseconds since it was last caught up with the leader; 0 when it is caught up.</param>
/// <param name="IsReadmitted">False while it is a wiped replica without a vote.</param>
public sealed record ReplicaProgress(NodeId Node, bool IsInSync, long LagRecords, long LagMs, bool IsReadmitted);
