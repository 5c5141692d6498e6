using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>A partition's current leader and replicas, as far as this node knows.</summary>
/// <param name="Leader">Its leader, or none.</param>
/// <param name="LeaderEpoch">The epoch of that leader, or the newest that is known; <see cref="Epoch.None"/> for none.</param>
/// <param name="Replicas">Its current assignment, the preferred leader first; near the end of a move also its new leader.</param>
/// <param name="InSync">The in-sync replicas; the same list object when all are in sync.</param>
public readonly record struct PartitionLocation(
    NodeId Leader, Epoch LeaderEpoch, IReadOnlyList<NodeId> Replicas, IReadOnlyList<NodeId> InSync);

/// <summary>A topic, and where its partitions are.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partitions">The location of each partition, by index.</param>
public sealed record TopicLocations(TopicInfo Topic, IReadOnlyList<PartitionLocation> Partitions);
