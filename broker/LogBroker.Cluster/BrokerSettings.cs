using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>The settings of a broker. Immutable; validated by <see cref="Check"/>.</summary>
public sealed record BrokerSettings
{
    /// <summary>The data directory.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>This node's id, written into a new data directory and checked against an existing one.</summary>
    public NodeId NodeId { get; init; } = new(1);

    /// <summary>The cluster, when it is known; a new data directory gets this one, or a new one.</summary>
    public ClusterId? ClusterId { get; init; }

    /// <summary>Source of new ids; simulations give their own.</summary>
    public Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <summary>Free disk space in bytes that producers may not use; null for the default of <see cref="DiskSpaceGuard"/>.</summary>
    public long? DiskHeadroomBytes { get; init; }

    /// <summary>Maximum number of open segment files; others are opened on demand. Trades file descriptors against reopening.</summary>
    public int OpenFilesMax { get; init; } = LogEnvironment.OpenFilesMaxDefault;

    /// <summary>Maximum number of memory-mapped segments, subject to the system's limit. With 0, all reads are copied.</summary>
    public int MappingsMax { get; init; } = int.MaxValue;

    /// <summary>The time for which a stalled reader may hold a deleted segment, counted from its read.</summary>
    public int StalledReadMsMax { get; init; } = DeletedSegments.SliceAgeMsDefault;

    /// <summary>Threads that run partitions; 0 means one per core.</summary>
    public int PartitionLoops { get; init; }

    /// <summary>Default partition count of a new topic.</summary>
    public int PartitionsDefault { get; init; } = 3;

    /// <summary>Configuration of topics where they do not override it.</summary>
    public TopicConfig TopicDefaults { get; init; } = new();

    /// <summary>Size of a segment of the metadata log in bytes.</summary>
    public int MetadataSegmentBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Bytes of batches that may wait in the queue of one partition; more is <see cref="ErrorCode.Busy"/>.</summary>
    public long ProduceQueueBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>Batches that may wait in the queue of one partition; more is <see cref="ErrorCode.Busy"/>.</summary>
    public int ProduceQueueBatchesMax { get; init; } = 16 * 1024;

    /// <summary>Bytes of batches that may wait in all queues; more is <see cref="ErrorCode.Busy"/>.</summary>
    public long ProduceBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>Parked fetches; more are <see cref="ErrorCode.Busy"/>.</summary>
    public int FetchWaitersMax { get; init; } = 100_000;

    /// <summary>Maximum bytes in one log write.</summary>
    public int GroupAppendBytesMax { get; init; } = 8 * 1024 * 1024;

    /// <summary>Idempotent producers remembered per partition; the one idle longest is evicted.</summary>
    public int ProducersPerPartitionMax { get; init; } = 10_000;

    /// <summary>How long an idempotent producer that appends nothing is remembered, in milliseconds of monotonic time.</summary>
    public long ProducerExpiryMs { get; init; } = 24L * 3600 * 1000;

    /// <summary>Milliseconds between checks of retention and segment age.</summary>
    public int RetentionCheckMs { get; init; } = 60_000;

    /// <summary>Milliseconds between checks for logs to compact.</summary>
    public int CleanerIntervalMs { get; init; } = 15_000;

    /// <summary>Bytes of memory for the keys of one compaction, 24 per key. More keys are compacted in several passes.</summary>
    public long CleanerMapBytes { get; init; } = 128L * 1024 * 1024;

    /// <summary>Bytes per second that compactions read and write at most; 0 means unlimited.</summary>
    public long CleanerBytesPerSecond { get; init; }

    /// <summary>How long time-based deletion ignores a forward clock jump, in milliseconds of monotonic time; 0 disables this.</summary>
    public long ClockJumpHoldMs { get; init; } = 3600 * 1000;

    /// <summary>Bytes appended between two producer snapshots: the most that startup reads, besides the active segment.</summary>
    internal long SnapshotIntervalBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>Consumer groups.</summary>
    public GroupSettings Groups { get; init; } = new();

    /// <summary>HOST:PORT advertised to Kafka clients, or "". Called repeatedly, because the port may be bound later.</summary>
    public Func<string> KafkaAddress { get; init; } = static () => "";

    /// <summary>The advertised addresses of the named listeners that are bound now.</summary>
    public Func<ListenerAddresses> Listeners { get; init; } = static () => default;

    /// <summary>The cluster this node takes part in, or null for a single-node cluster.</summary>
    public ClusterSettings? Cluster { get; init; }

    internal DataDirectoryOptions DirectoryOptions => new(NodeId, ClusterId)
    {
        NewId = NewId,
        Voters = Cluster is null ? [] : [.. Cluster.Nodes.Select(n => n.Node).OrderBy(n => n.Value)],
        Joins = Cluster is { Join.Count: > 0 },
    };

    /// <summary>Returns an error for the first invalid setting, or null.</summary>
    public BrokerError? Check()
    {
        (string Name, long Value, long Min, long Max)[] ranges =
        [
            ("NodeId", NodeId.Value, 1, int.MaxValue),
            ("OpenFilesMax", OpenFilesMax, 1, int.MaxValue),
            ("MappingsMax", MappingsMax, 0, int.MaxValue),
            ("StalledReadMsMax", StalledReadMsMax, 1, int.MaxValue),
            ("PartitionLoops", PartitionLoops, 0, 1024),
            ("PartitionsDefault", PartitionsDefault, 1, Limits.PartitionsPerTopicMax),
            ("MetadataSegmentBytes", MetadataSegmentBytes, Limits.SegmentBytesMin, int.MaxValue),
            ("ProduceQueueBytesMax", ProduceQueueBytesMax, Limits.BatchBytesMax, long.MaxValue),
            ("ProduceQueueBatchesMax", ProduceQueueBatchesMax, 1, int.MaxValue),
            ("ProduceBytesMax", ProduceBytesMax, Limits.BatchBytesMax, long.MaxValue),
            ("FetchWaitersMax", FetchWaitersMax, 1, int.MaxValue),
            ("GroupAppendBytesMax", GroupAppendBytesMax, 1, 1 << 30),
            ("ProducersPerPartitionMax", ProducersPerPartitionMax, 1, 10_000_000),
            ("ProducerExpiryMs", ProducerExpiryMs, 1, long.MaxValue),
            ("ClockJumpHoldMs", ClockJumpHoldMs, 0, long.MaxValue / 2),
            ("RetentionCheckMs", RetentionCheckMs, 1, int.MaxValue),
            ("Groups.OffsetsPartitions", Groups.OffsetsPartitions, 1, Limits.PartitionsPerTopicMax),
            ("Groups.OffsetsRetentionMs", Groups.OffsetsRetentionMs, 1, long.MaxValue / 2),
            ("Groups.OffsetsCheckMs", Groups.OffsetsCheckMs, 1, long.MaxValue / 2),
            ("Groups.MembersMax", Groups.MembersMax, 1, 100_000),
            ("Groups.CommitMsMax", Groups.CommitMsMax, 1, int.MaxValue),
            ("Cluster.MetadataVoters", Cluster?.MetadataVoters ?? 1, 1, VoterLists.NodesMax),
            ("CleanerIntervalMs", CleanerIntervalMs, 1, int.MaxValue),
            ("CleanerMapBytes", CleanerMapBytes, 1024, 1L << 34),
            ("CleanerBytesPerSecond", CleanerBytesPerSecond, 0, long.MaxValue),
        ];
        foreach ((string name, long value, long min, long max) in ranges)
        {
            if (value < min || value > max)
            {
                return new BrokerError(ErrorCode.InvalidArgument, $"setting {name} is {value}, outside {min} to {max}");
            }
        }

        return null;
    }
}
