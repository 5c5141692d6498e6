using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The settings of a node that its replicas and its metadata need. Immutable.</summary>
public abstract record NodeSettings
{
    /// <summary>Source of new ids; simulations supply a deterministic one.</summary>
    public Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <summary>The last 64 bits of a new id.</summary>
    public long NewRandomNumber() => BitConverter.ToInt64(NewId().ToByteArray(), 8);

    /// <summary>The defaults in this node's configuration. <see cref="LocalNode.Defaults"/> has those that are in force.</summary>
    public DefaultValues Defaults { get; init; } = new();

    /// <summary>The configured keys of <see cref="Defaults"/>. Only those with their built-in value need be listed.</summary>
    public IReadOnlyCollection<string> ExplicitDefaults { get; init; } = [];

    /// <summary>The share of the disk that healing leaves free, in percent.</summary>
    public int DiskLowPercent { get; init; } = 10;

    /// <summary>Size of a segment of the metadata log in bytes.</summary>
    public int MetadataSegmentBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Bytes of changes after which the controller writes a snapshot of the metadata, and trims the log before it.</summary>
    public long MetadataSnapshotBytes { get; init; } = 32L * 1024 * 1024;

    /// <summary>The size of a snapshot's parts, unless a batch must be smaller.</summary>
    public int MetadataSnapshotPartBytes { get; init; } = 1_000_000;

    /// <summary>Bytes of batches that may wait in the queue of one partition; the excess gets <see cref="ErrorCode.Busy"/>.</summary>
    public long ProduceQueueBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>Batches that may wait in the queue of one partition; more is <see cref="ErrorCode.Busy"/>.</summary>
    public int ProduceQueueBatchesMax { get; init; } = 16 * 1024;

    /// <summary>Bytes of batches that may wait in all queues; the excess gets <see cref="ErrorCode.Busy"/>.</summary>
    public long ProduceBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>False skips the checksums of batches that are only passed on to a consumer.</summary>
    public bool VerifiesReads { get; init; } = true;

    /// <summary>Maximum number of fetches that wait for data; further ones get <see cref="ErrorCode.Busy"/>.</summary>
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

    /// <summary>HOST:PORT advertised to Kafka clients, or "". Called repeatedly, because the port may be bound later.</summary>
    public Func<string> KafkaAddress { get; init; } = static () => "";

    /// <summary>The advertised addresses of the named listeners that are bound now.</summary>
    public Func<ListenerAddresses> Listeners { get; init; } = static () => default;

    /// <summary>True if the node has a store for the archive.</summary>
    public abstract bool HasArchive { get; }

    /// <summary>The cluster this node takes part in, or null for a single-node cluster.</summary>
    public ClusterSettings? Cluster { get; init; }

    /// <summary>The features whose data this node reads.</summary>
    public IReadOnlyList<ClusterFeature> SupportedFeatures => Cluster?.SupportedFeatures ?? ClusterFeature.All;
}
