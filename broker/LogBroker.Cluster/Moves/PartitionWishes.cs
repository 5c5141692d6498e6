using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Nodes that are wanted for a partition, or that have it as the outcome of such a wish.</summary>
/// <param name="Nodes">The nodes, the preferred leader first.</param>
/// <param name="Change">The offset of the metadata record of the wish; <see cref="VoterLists.NoChange"/> for the forming.</param>
public sealed record VoterWish(IReadOnlyList<NodeId> Nodes, long Change);

/// <summary>What the metadata log says of the moves of one partition. Immutable.</summary>
/// <param name="Outcome">The last outcome; null while the partition is where it was formed.</param>
/// <param name="Open">The wishes with a greater change number than the outcome's, the newest last.</param>
public sealed record PartitionWishes(VoterWish? Outcome, IReadOnlyList<VoterWish> Open);
