using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>A snapshot of a topic.</summary>
/// <param name="Name">Its name.</param>
/// <param name="TopicId">32 lower-case hex digits; they change when the topic is deleted and created again.</param>
/// <param name="Partitions">Its partitions, by number.</param>
/// <param name="Config">Its effective configuration.</param>
/// <param name="IsInternal">True for topics of the broker itself.</param>
/// <param name="ReplicationFactor">Replicas of each partition.</param>
public sealed record TopicDescription(
    string Name,
    string TopicId,
    IReadOnlyList<PartitionDescription> Partitions,
    IReadOnlyList<TopicConfigEntry> Config,
    bool IsInternal,
    int ReplicationFactor)
{
    /// <summary>Null unless it is a mirror topic, and the caller may see its configuration.</summary>
    public MirrorStatus? Mirror { get; init; }
}

/// <summary>The source of a mirror topic, and how far the copy is.</summary>
/// <param name="Source">The value of <c>mirror.source</c>.</param>
/// <param name="LastReport">What the mirror last reported; null if the node has had no report since it started.</param>
/// <param name="ReportAge">The time since that report.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MirrorStatus(string Source, MirrorReport? LastReport, TimeSpan ReportAge);

/// <summary>The lag of a mirror topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="LagRecords">The offsets that are not copied yet, over all partitions.</param>
/// <param name="LagTime">How far the copy is behind in time, if known.</param>
/// <param name="Problem">Why the copy has stopped or waits; empty if it does not.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MirrorReport(string Topic, long LagRecords, TimeSpan? LagTime = null, string Problem = "");

/// <summary>A snapshot of a partition.</summary>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="LeaderNodeId">The node that leads it; 0 for none.</param>
/// <param name="LeaderEpoch">The leader epoch.</param>
/// <param name="ReplicaNodeIds">The nodes that host a replica.</param>
/// <param name="LogStartOffset">The oldest record that is still there.</param>
/// <param name="HighWatermark">The offset after the last record that can be read.</param>
/// <param name="SizeBytes">Bytes of its local log.</param>
/// <param name="State">Its availability.</param>
/// <param name="Detail">What is wrong, in one sentence; empty when it is online.</param>
public sealed record PartitionDescription(
    int Partition,
    int LeaderNodeId,
    int LeaderEpoch,
    IReadOnlyList<int> ReplicaNodeIds,
    long LogStartOffset,
    long HighWatermark,
    long SizeBytes,
    PartitionState State,
    string Detail)
{
    /// <summary>Its bytes in the archive, which only its leader knows. Some of them may also be local.</summary>
    public long ArchivedBytes { get; init; }

    /// <summary>The first offset on the leader's disk. Earlier records are only in the archive.</summary>
    public long LocalStartOffset { get => Math.Max(field, LogStartOffset); init; }

    /// <summary>The offsets that restores and forced promotions have skipped, in order.</summary>
    public IReadOnlyList<OffsetGap> Gaps { get; init; } = [];

    /// <summary>The offsets from its start to its end, without <see cref="Gaps"/>. Markers and compacted records count too.</summary>
    public long Records => Gaps.RecordsBetween(LogStartOffset, HighWatermark);
}

/// <summary>The availability of a partition. The numeric values are those of the gRPC API.</summary>
public enum PartitionState
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>It has a leader and serves requests.</summary>
    Online = 1,

    /// <summary>It has no leader.</summary>
    Leaderless = 2,

    /// <summary>Damaged records were found; it serves nothing until an operator intervenes.</summary>
    Quarantined = 3,
}

/// <summary>One entry of a topic's configuration.</summary>
/// <param name="Key">The key, such as <c>retention.ms</c>.</param>
/// <param name="Value">The value.</param>
/// <param name="Origin">The source of the value.</param>
/// <param name="Documentation">Its description.</param>
public sealed record TopicConfigEntry(string Key, string Value, ConfigOrigin Origin, string Documentation);

/// <summary>The source of a configuration value.</summary>
public enum ConfigOrigin
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>The built-in default.</summary>
    Default = 1,

    /// <summary>The nodes' configuration.</summary>
    Broker = 2,

    /// <summary>The topic's own configuration.</summary>
    Topic = 3,

    /// <summary>A default that was set while the cluster ran.</summary>
    Cluster = 4,
}
