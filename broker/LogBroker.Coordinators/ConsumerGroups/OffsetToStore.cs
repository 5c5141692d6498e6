using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>An offset to store.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The next offset to read, at least 0.</param>
/// <param name="LeaderEpoch">The epoch of the preceding record; -1 when it is not known.</param>
/// <param name="Metadata">At most 4,096 bytes.</param>
public readonly record struct OffsetToStore(TopicPartition Partition, long Offset, int LeaderEpoch, string Metadata);
