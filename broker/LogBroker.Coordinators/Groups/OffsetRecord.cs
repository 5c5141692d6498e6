using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>A committed offset as the coordinator knows it.</summary>
/// <param name="Offset">The next offset to read.</param>
/// <param name="LeaderEpoch">The epoch of the preceding record, or -1.</param>
/// <param name="Metadata">The metadata string that the client committed.</param>
/// <param name="CommittedAtMs">Milliseconds since 1970-01-01.</param>
/// <param name="Topic">The topic's id at the time of the commit.</param>
public sealed record CommittedEntry(long Offset, int LeaderEpoch, string Metadata, long CommittedAtMs, TopicId Topic)
{
    /// <summary>Epochs begin at 1. A client sends 0 for an unset field, and consumers that got it back would rewind to offset 0.</summary>
    public int LeaderEpoch { get; init; } = LeaderEpoch > 0 ? LeaderEpoch : -1;

    /// <summary>True if it is not the group's own: a mirror has copied it, or it is the start of an added partition.</summary>
    public bool IsImported { get; init; }

    /// <summary>The partitions that its topic had when it was stored; 0 if unknown. See <see cref="AddedPartitions"/>.</summary>
    public int PartitionCount { get; init; }

    /// <summary>
    /// If a recovery from a lost majority dropped the records that the offset points to, rewinds it to the first record written after the
    /// recovery (R50).
    /// </summary>
    public CommittedEntry AfterRecoveries(TopicInfo? topic, int partition)
    {
        CommittedEntry corrected = this;
        foreach ((LogPosition position, long atMs) in topic?.RecoveredEnds.GetValueOrDefault(partition) ?? [])
        {
            bool predates = LeaderEpoch > 0 ? LeaderEpoch < position.Epoch.Value : CommittedAtMs <= atMs;
            if (predates && corrected.Offset > position.Offset.Value)
            {
                corrected = this with { Offset = position.Offset.Value, LeaderEpoch = -1 };
            }
        }

        return corrected;
    }
}

/// <summary>
/// Encodes committed offsets in Kafka's layout: key version 1 (group, topic, partition), value version 4. The value's tagged field is the
/// topic id, so a deleted topic's offset does not apply to a new topic of the same name. Pure.
/// </summary>
public static class OffsetRecord
{
    /// <summary>The key version. Version 0 has the same layout.</summary>
    internal const short KeyVersion = 1;

    private const short ValueVersion = 4;

    internal static byte[] Key(string group, TopicPartition partition) =>
        Versioned.Write(new OffsetCommitKey { Group = group, Topic = partition.Topic, Partition = partition.Partition }, KeyVersion);

    /// <summary>The partition that the key of an offset names; null when the bytes are no such key.</summary>
    public static TopicPartition? PartitionOf(ReadOnlySpan<byte> bytes) =>
        GroupRecord.VersionOf(bytes) is 0 or KeyVersion && Versioned.ReadWhole<OffsetCommitKey>(bytes) is { } key
            ? new TopicPartition(key.Topic, key.Partition)
            : null;

    internal static byte[] Value(CommittedEntry entry) => Versioned.Write(
        new OffsetCommitValue
        {
            Offset = entry.Offset,
            LeaderEpoch = entry.LeaderEpoch,
            Metadata = entry.Metadata,
            CommitTimestamp = entry.CommittedAtMs,
            TopicId = entry.Topic.Value,
            IsImported = entry.IsImported,
            PartitionCount = entry.PartitionCount,
        },
        ValueVersion);

    /// <summary>Parses a value; null if it is unreadable.</summary>
    public static CommittedEntry? Read(ReadOnlySpan<byte> bytes)
    {
        if (GroupRecord.VersionOf(bytes) != ValueVersion || Versioned.ReadWhole<OffsetCommitValue>(bytes) is not { TopicId: { } id } value)
        {
            return null;
        }

        return new CommittedEntry(value.Offset, value.LeaderEpoch, value.Metadata, value.CommitTimestamp, new TopicId(id))
        {
            IsImported = value.IsImported,
            PartitionCount = value.PartitionCount,
        };
    }
}
