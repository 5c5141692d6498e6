using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Planned reassignments and their effect on each node's load. Immutable.</summary>
/// <param name="Moves">The partitions whose nodes or preferred leader change, in order of topic and number.</param>
/// <param name="Nodes">All nodes, in order of id.</param>
public sealed record MovePlan(IReadOnlyList<PlannedMove> Moves, IReadOnlyList<NodeShare> Nodes);

/// <summary>One partition of a plan.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">Its nodes now, the preferred leader first.</param>
/// <param name="To">Its target nodes.</param>
/// <param name="Bytes">The size of one replica; each new node copies as much. 0 also when no leader has reported it.</param>
public sealed record PlannedMove(TopicPartition Partition, IReadOnlyList<NodeId> From, IReadOnlyList<NodeId> To, long Bytes);

/// <summary>A node's load before and after a plan.</summary>
public sealed record NodeShare(NodeId Node, string Rack, NodeLoad Before, NodeLoad After);

/// <summary>The replicas of a node, the partitions of which it is the preferred leader, and the bytes of those replicas.</summary>
public readonly record struct NodeLoad(int Replicas, int Leaders, long Bytes);

/// <summary>A partition's target assignment, the preferred leader first.</summary>
public sealed record WantedNodes(TopicPartition Partition, IReadOnlyList<NodeId> Nodes);
