using LogBroker.Protocol;

namespace LogBroker.Metadata;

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
/// <param name="IsReachable">True for this node, and for peers that are reachable in both directions.</param>
/// <param name="SilentMs">Milliseconds since it was last reachable; 0 when it is, -1 if it never was.</param>
/// <param name="IsDraining">True when it should not lead any partition.</param>
public sealed record NodeDescription(
    NodeId Node, NodeRecord? Registered, string PeerAddress, bool IsReachable, long SilentMs, bool IsDraining)
{
    /// <summary>True when it is removed as soon as it has no replicas.</summary>
    public bool IsBeingRemoved { get; init; }

    /// <summary>True when the handshake refuses it, because it lacks a feature of <see cref="ClusterFeature.Baseline"/>.</summary>
    public bool IsOutdated { get; init; }
}

/// <summary>Describes a partition.</summary>
/// <param name="Name">The partition.</param>
/// <param name="Leader">Its leader as far as this node knows, or none.</param>
/// <param name="LeaderEpoch">The epoch of that leader.</param>
/// <param name="Replicas">Its current assignment, the preferred leader first; near the end of a move also its new leader.</param>
/// <param name="Progress">Each replica's progress, if this node leads the partition and has a report; else empty.</param>
/// <param name="State">As this node sees it.</param>
/// <param name="Detail">What is wrong, in one sentence; "" when nothing is.</param>
public sealed record ClusterPartition(
    TopicPartition Name,
    NodeId Leader,
    Epoch LeaderEpoch,
    IReadOnlyList<NodeId> Replicas,
    IReadOnlyList<ReplicaProgress> Progress,
    PartitionState State,
    string Detail)
{
    /// <summary>True if this node has a replica that waits for its voting rights.</summary>
    public bool LacksVotingRights { get; init; }
}

/// <summary>A node that clients can be sent to.</summary>
/// <param name="Node">The node.</param>
/// <param name="KafkaAddress">HOST:PORT advertised to Kafka clients; "" for a node that they cannot reach.</param>
/// <param name="Rack">Its rack, or "".</param>
/// <param name="Listeners">The advertised addresses of its named listeners.</param>
public sealed record BrokerNode(NodeId Node, string KafkaAddress, string Rack, ListenerAddresses Listeners = default);

/// <summary>Counts and health of a node at a moment.</summary>
public sealed record BrokerStatus(
    int Topics,
    int Partitions,
    int PartitionsLeaderless,
    int PartitionsQuarantined,
    long LogBytes,
    long DiskFreeBytes,
    long DiskTotalBytes,
    bool DiskFull)
{
    /// <summary>Partitions led here with replicas that are not in sync.</summary>
    public int PartitionsUnderReplicated { get; init; }

    /// <summary>How far this machine's clock is ahead of the time that a majority agrees on; 0 within a few seconds of it.</summary>
    public long ClockOffsetMs { get; init; }

    /// <summary>False if <see cref="ClockOffsetMs"/> is measured against a time that a majority agreed on earlier.</summary>
    public bool HasClockMajority { get; init; }

    /// <summary>By how much the clocks of the reachable nodes differ, while no majority has agreed on the time; else 0.</summary>
    public long ClockSpreadMs { get; init; }

    /// <summary>The damage that keeps this node from opening its metadata log, or null.</summary>
    public string? MetadataDamage { get; init; }
}
