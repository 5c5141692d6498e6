using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>The state of a partition at a moment.</summary>
public enum PartitionState
{
    /// <summary>Has a leader and serves.</summary>
    Online = 1,

    /// <summary>Has no leader.</summary>
    Leaderless = 2,

    /// <summary>Damaged; serves nothing until it is repaired.</summary>
    Quarantined = 3,
}

/// <summary>Describes a partition.</summary>
public sealed record PartitionDescription(
    int Partition,
    NodeId Leader,
    Epoch LeaderEpoch,
    Offset LogStart,
    Offset HighWatermark,
    long SizeBytes,
    PartitionState State,
    string Detail)
{
    /// <summary>The first offset on this node's disk. Those from <see cref="LogStart"/> up to it are only in the archive.</summary>
    public Offset LocalStart { get; init; }

    /// <summary>The size of its objects, which only the leader knows. <see cref="SizeBytes"/> is that of the local log.</summary>
    public long ArchivedBytes { get; init; }

    /// <summary>The offsets that restores and forced promotions have skipped.</summary>
    public IReadOnlyList<OffsetGap> Gaps { get; init; } = [];
}

/// <summary>Describes a topic.</summary>
public sealed record TopicDescription(
    string Name,
    TopicId Id,
    int ReplicationFactor,
    IReadOnlyDictionary<string, string> Overrides,
    TopicConfig Config,
    IReadOnlyList<PartitionDescription> Partitions)
{
    /// <summary>See <see cref="TopicInfo.IgnoresCompressionType"/>.</summary>
    public bool IgnoresCompressionType { get; init; }
}
