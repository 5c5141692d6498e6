namespace LogBroker.Client;

/// <summary>The reachability of a node from the responding node. The numeric values are those of the gRPC API.</summary>
public enum NodeState
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>The responding node itself, or one that is reachable in both directions.</summary>
    Heard = 1,

    /// <summary>Reachable earlier, but unreachable now.</summary>
    Silent = 2,

    /// <summary>Not reached since the responding node started.</summary>
    NeverHeard = 3,
}

/// <summary>All nodes of a cluster, as one of them sees them; another may see them differently.</summary>
/// <param name="ClusterId">The cluster; empty until the cluster bootstrap has completed.</param>
/// <param name="NodeId">The responding node.</param>
/// <param name="ControllerNodeId">The leader of the metadata log, which alone changes topics; 0 when the node knows none.</param>
/// <param name="Nodes">In order of id; one in a single-node cluster.</param>
public sealed record ClusterNodes(string ClusterId, int NodeId, int ControllerNodeId, IReadOnlyList<NodeDescription> Nodes)
{
    /// <summary>Nodes that were removed and not added again.</summary>
    public IReadOnlyList<int> RemovedNodeIds { get; init; } = [];
}

/// <summary>A node, as the responding node sees it.</summary>
/// <param name="NodeId">Its id, from 1.</param>
/// <param name="State">Whether it is reachable.</param>
/// <param name="Address">Where clients reach it, as <c>host:port</c>; empty while it never registered.</param>
/// <param name="PeerAddress">Where other nodes reach it; empty in a single-node cluster.</param>
/// <param name="Rack">Its rack, or empty.</param>
/// <param name="Version">Its software version; empty while it never registered.</param>
/// <param name="DirectoryId">Its data directory: 32 lower-case hex digits, which change when its disk is wiped; may be empty.</param>
/// <param name="IsDraining">True if it must not lead any partition.</param>
/// <param name="Silence">The time since it was last reachable: zero if it is now, null if it never was.</param>
public sealed record NodeDescription(
    int NodeId,
    NodeState State,
    string Address,
    string PeerAddress,
    string Rack,
    string Version,
    string DirectoryId,
    bool IsDraining,
    TimeSpan? Silence)
{
    /// <summary>True when it is removed as soon as it has no replicas.</summary>
    public bool IsBeingRemoved { get; init; }
}

/// <summary>A partition, as one node sees it.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="LeaderNodeId">The node that leads it; 0 when the responding node knows none.</param>
/// <param name="LeaderEpoch">The leader epoch.</param>
/// <param name="ReplicaNodeIds">The nodes that host a replica, the preferred leader first.</param>
/// <param name="Replicas">The progress of each replica; empty unless the responding node leads the partition.</param>
/// <param name="State">Whether it serves.</param>
/// <param name="Detail">What is wrong, in one sentence; empty when nothing is.</param>
public sealed record ClusterPartition(
    string Topic,
    int Partition,
    int LeaderNodeId,
    int LeaderEpoch,
    IReadOnlyList<int> ReplicaNodeIds,
    IReadOnlyList<ReplicaProgress> Replicas,
    PartitionState State,
    string Detail)
{
    /// <summary>
    /// True if the responding node's replica lacks full voting rights. It waits for them, as after a lost disk, or it is in doubt: it has
    /// truncated a damaged end of its log, and its vote counts only if every voter votes.
    /// </summary>
    public bool LacksVotingRights { get; init; }
}

/// <summary>The replication progress of a replica, as its leader sees it.</summary>
/// <param name="NodeId">The node that has it.</param>
/// <param name="IsInSync">True when it is reachable, may vote, has caught up since it returned, and lags by less than two seconds.</param>
/// <param name="LagRecords">Records of the leader that it has not reported as durable.</param>
/// <param name="Lag">How long the leader has had the oldest of those records; zero if there is none.</param>
/// <param name="IsReadmitted">False while a replica that lost its data has not regained its voting rights.</param>
public sealed record ReplicaProgress(int NodeId, bool IsInSync, long LagRecords, TimeSpan Lag, bool IsReadmitted);
