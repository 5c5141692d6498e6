using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The planner's input: the nodes, and each partition's current or target assignment. Immutable.</summary>
internal sealed record ClusterLayout(IReadOnlyList<LayoutNode> Nodes, IReadOnlyList<LayoutPartition> Partitions);

/// <summary>A node in a plan.</summary>
/// <param name="Node">The node.</param>
/// <param name="Rack">Its rack, or "".</param>
/// <param name="AcceptsReplicas">False when it is unreachable or is being removed: it gets no new replica.</param>
/// <param name="MayLead">False while it is draining: it is the preferred leader only if no other replica can be.</param>
internal sealed record LayoutNode(NodeId Node, string Rack, bool AcceptsReplicas, bool MayLead);

/// <summary>A partition in a plan.</summary>
/// <param name="Name">The partition.</param>
/// <param name="Nodes">Its nodes, or its target nodes while it moves; the preferred leader first.</param>
/// <param name="Bytes">The size of one replica.</param>
internal sealed record LayoutPartition(TopicPartition Name, IReadOnlyList<NodeId> Nodes, long Bytes);
