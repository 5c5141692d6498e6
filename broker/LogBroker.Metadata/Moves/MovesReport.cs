using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The reassignments of a cluster. Immutable.</summary>
/// <param name="Moves">Running and recently finished reassignments, in order of topic and number.</param>
/// <param name="Removing">Nodes that are removed as soon as they have no replicas.</param>
/// <param name="BytesPerSecond">The throttle; 0 for none.</param>
public sealed record MovesReport(IReadOnlyList<PartitionMove> Moves, IReadOnlyList<NodeId> Removing, long BytesPerSecond);

/// <summary>The move of one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The nodes that it had when the move began, the preferred leader first.</param>
/// <param name="To">The target nodes.</param>
/// <param name="Leader">Its leader, or none.</param>
/// <param name="Progress">Its progress, or the reason why the progress is unknown.</param>
public sealed record PartitionMove(
    TopicPartition Partition, IReadOnlyList<NodeId> From, IReadOnlyList<NodeId> To, NodeId Leader, MoveProgress Progress);
