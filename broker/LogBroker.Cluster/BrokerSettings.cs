using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>The settings of a broker. Immutable.</summary>
public sealed record BrokerSettings : NodeSettings
{
    public required string DataDirectory { get; init; }

    /// <summary>This node's id, written into a new data directory and checked against an existing one.</summary>
    public NodeId NodeId { get; init; } = new(1);

    /// <summary>The cluster id, if known. Without it, a new data directory gets a new id.</summary>
    public ClusterId? ClusterId { get; init; }

    /// <summary>Free disk space in bytes that producers may not use; null for the default of <see cref="DiskSpaceGuard"/>.</summary>
    public long? DiskHeadroomBytes { get; init; }

    /// <summary>The journal that lets a group commit of many logs sync one file; null to sync each log.</summary>
    public JournalSettings? Journal { get; init; }

    /// <summary>Maximum number of open segment files; others are opened on demand. Trades file descriptors against reopening.</summary>
    public int OpenFilesMax { get; init; } = LogEnvironment.OpenFilesMaxDefault;

    /// <summary>Maximum number of memory-mapped segments, subject to the system's limit. With 0, all reads are copied.</summary>
    public int MappingsMax { get; init; } = int.MaxValue;

    /// <summary>The time for which a stalled reader may hold a deleted segment, counted from its read.</summary>
    public int StalledReadMsMax { get; init; } = DeletedSegments.SliceAgeMsDefault;

    /// <summary>The time in which scrubbing reads all segments once; 0 turns its cycle off.</summary>
    public long ScrubPeriodMs { get; init; } = 7 * 24 * 3_600_000L;

    /// <summary>Groups of threads that run partitions; 0 means one per core.</summary>
    public int PartitionLoops { get; init; }

    public GroupSettings Groups { get; init; } = new();

    public TransactionSettings Transactions { get; init; } = new();

    public QueueSettings Queues { get; init; } = new();

    /// <summary>Tiered storage and backups.</summary>
    public ArchiveSettings Archive { get; init; } = new();

    /// <summary>Called once while the broker opens. Without it, topics that enforce their schema refuse every batch.</summary>
    public Func<IBroker, IRecordChecks>? CreateRecordChecks { get; init; }

    public override bool HasArchive => Archive.OpenStore is not null;

    internal DataDirectoryOptions DirectoryOptions => new(NodeId, ClusterId)
    {
        NewId = NewId,
        Voters = Cluster is null ? [] : [.. Cluster.Nodes.Select(n => n.Node).OrderBy(n => n.Value)],
        Joins = Cluster is { Join.Count: > 0 },
    };

    /// <summary>
    /// Returns an error for the first invalid setting, or null. It covers the settings that have no configuration key, and the sums that
    /// must not overflow. All other ranges are declared with the server's keys.
    /// </summary>
    public BrokerError? Check()
    {
        (string Name, long Value, long Min, long Max)[] ranges =
        [
            ("OpenFilesMax", OpenFilesMax, 1, int.MaxValue),
            ("MetadataSegmentBytes", MetadataSegmentBytes, Limits.SegmentBytesMin, int.MaxValue),
            ("ProduceQueueBytesMax", ProduceQueueBytesMax, Limits.BatchBytesMax, long.MaxValue),
            ("ProduceQueueBatchesMax", ProduceQueueBatchesMax, 1, int.MaxValue),
            ("GroupAppendBytesMax", GroupAppendBytesMax, 1, 1 << 30),
            ("ProducersPerPartitionMax", ProducersPerPartitionMax, 1, 10_000_000),
            ("ClockJumpHoldMs", ClockJumpHoldMs, 0, long.MaxValue / 2),
            ("Defaults.OffsetsRetentionMs", Defaults.OffsetsRetentionMs, -1, long.MaxValue / 2),
            ("Groups.OffsetsCheckMs", Groups.OffsetsCheckMs, 1, long.MaxValue / 2),
            ("Groups.CommitMsMax", Groups.CommitMsMax, 1, int.MaxValue),
            ("Defaults.TransactionalIdExpiryMs", Defaults.TransactionalIdExpiryMs, 1, long.MaxValue / 2),
            ("Archive.UploadBytesMax", Archive.UploadBytesMax, 1, long.MaxValue / 2),
            ("Archive.CacheBytesMax", Archive.CacheBytesMax, 1, long.MaxValue / 2),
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
