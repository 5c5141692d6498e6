using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The durability that an acknowledgement guarantees.</summary>
public enum TopicDurability
{
    /// <summary>Fsynced before it is acknowledged.</summary>
    Fsync = 0,

    /// <summary>In the page cache before it is acknowledged; a power cut may lose it.</summary>
    Memory = 1,
}

/// <summary>The source of a record's timestamp.</summary>
public enum TopicTimestampType
{
    /// <summary>The producer's.</summary>
    CreateTime = 0,

    /// <summary>The broker's, at append.</summary>
    LogAppendTime = 1,
}

/// <summary>The cleanup policies for old records; they can be combined.</summary>
[Flags]
public enum TopicCleanup
{
    /// <summary>All records are kept.</summary>
    None = 0,

    /// <summary>Whole segments are deleted by age and size.</summary>
    Delete = 1,

    /// <summary>The newest record of each key is kept.</summary>
    Compact = 2,

    /// <summary>Both.</summary>
    CompactAndDelete = Delete | Compact,
}

/// <summary>Whether retention keeps the records that a queue has not finished.</summary>
public enum RetentionForQueues
{
    /// <summary>A default time limit waits for the queues that have a dead-letter topic. Other limits wait for none.</summary>
    Auto = 0,

    /// <summary>All limits wait for all queues.</summary>
    Wait = 1,

    /// <summary>No limit waits.</summary>
    Ignore = 2,
}

/// <summary>How the subject of a key or value is named, as in Confluent's serializers.</summary>
public enum SubjectNameStrategy
{
    /// <summary>TOPIC-key or TOPIC-value.</summary>
    TopicName = 0,

    /// <summary>The full name of the record's type.</summary>
    RecordName = 1,

    /// <summary>The topic, a hyphen, and the full name of the record's type.</summary>
    TopicRecordName = 2,
}

/// <summary>A topic's effective configuration, with defaults. Immutable; keys as in docs/reference/configuration.md.</summary>
public sealed record TopicConfig
{
    /// <summary>The value of a local.retention key that stands for the retention key of the same unit.</summary>
    public const long AsRetention = -2;

    /// <summary>retention.ms: records may be deleted this long after their append; -1 keeps them forever. Default 7 days.</summary>
    public long RetentionMs { get; init; } = 7L * 24 * 3600 * 1000;

    /// <summary>retention.bytes: oldest segments beyond this size of a partition may be deleted; -1 is no limit.</summary>
    public long RetentionBytes { get; init; } = -1;

    /// <summary>remote.storage.enable: true if records are copied to the archive.</summary>
    public bool IsArchived { get; init; }

    /// <summary>local.retention.ms: like <see cref="RetentionMs"/>, for the local copy of archived records.</summary>
    public long LocalRetentionMs { get; init; } = AsRetention;

    /// <summary>local.retention.bytes: like <see cref="RetentionBytes"/>, for the local copy of archived records.</summary>
    public long LocalRetentionBytes { get; init; } = AsRetention;

    /// <summary>remote.log.copy.disable: true if the archive gets no more records.</summary>
    public bool IsUploadDisabled { get; init; }

    /// <summary>remote.log.delete.on.disable: true if the archive may be switched off, and is then deleted.</summary>
    public bool DeletesArchiveOnDisable { get; init; }

    /// <summary>retention.queues.</summary>
    public RetentionForQueues RetentionForQueues { get; init; }

    /// <summary>retention.ms.inherited: true if the topic's own retention.ms was the default of the cluster that it came from.</summary>
    public bool IsRetentionMsInherited { get; init; }

    /// <summary>queue.dead.letters: true once the topic has got the time limit of a queue's dead-letter topic, or kept its own.</summary>
    public bool HasDeadLetters { get; init; }

    /// <summary>mirror.source: identifies the topic of another cluster that this one copies; empty for an ordinary topic.</summary>
    public string MirrorSource { get; init; } = "";

    /// <summary>True for a mirror topic, which takes only imported batches.</summary>
    public bool IsMirror => MirrorSource.Length > 0;

    /// <summary>mirror.origins: the ids that the topic has in the clusters that it was mirrored from, separated by commas.</summary>
    public string MirrorOrigins { get; init; } = "";

    /// <summary>mirror.promoted.from: the id of the cluster that the topic mirrored until its promotion, or empty.</summary>
    public string PromotedFrom { get; init; } = "";

    /// <summary>table.keys.misplaced: true if partitions were added while the topic had records, so that keys map to others.</summary>
    public bool HasMisplacedKeys { get; init; }

    /// <summary>segment.bytes: a segment is rolled before it grows beyond this.</summary>
    public int SegmentBytesMax { get; init; } = Limits.SegmentBytesDefault;

    /// <summary>segment.ms: a segment is rolled this long after its first append. Default 7 days.</summary>
    public long SegmentAgeMsMax { get; init; } = 7L * 24 * 3600 * 1000;

    /// <summary>max.message.bytes: largest batch, header included.</summary>
    public int BatchBytesMax { get; init; } = Limits.BatchBytesDefault;

    /// <summary>The batch size limit: max.message.bytes, or what fits into a segment after its epoch marker if less.</summary>
    public int AppendBytesMax => Math.Min(BatchBytesMax, SegmentBytesMax - EpochMarker.Bytes);

    /// <summary>message.timestamp.type.</summary>
    public TopicTimestampType TimestampType { get; init; }

    /// <summary>message.timestamp.after.max.ms: how far ahead of the broker's clock a producer's timestamps may be.</summary>
    public long TimestampAheadMsMax { get; init; } = Limits.TimestampAheadMsMax;

    /// <summary>message.timestamp.before.max.ms: how far behind the broker's clock a producer's timestamps may be.</summary>
    public long TimestampBehindMsMax { get; init; } = long.MaxValue;

    /// <summary>durability.</summary>
    public TopicDurability Durability { get; init; }

    /// <summary>table.ttl.ms: older records are not found by key; -1 is no limit.</summary>
    public long TableTtlMs { get; init; } = -1;

    /// <summary>search.index: true if each replica keeps an index of words for search.</summary>
    public bool HasSearchIndex { get; init; }

    /// <summary>confluent.key.schema.validation: true if a key needs the id of a schema of its subject.</summary>
    public bool RequiresKeySchema { get; init; }

    /// <summary>confluent.value.schema.validation: true if a value needs the id of a schema of its subject.</summary>
    public bool RequiresValueSchema { get; init; }

    /// <summary>confluent.key.subject.name.strategy.</summary>
    public SubjectNameStrategy KeySubjectStrategy { get; init; }

    /// <summary>confluent.value.subject.name.strategy.</summary>
    public SubjectNameStrategy ValueSubjectStrategy { get; init; }

    /// <summary>schema.content.validation: true if values, and keys that need a schema, must fit their schemas.</summary>
    public bool ValidatesContent { get; init; }

    /// <summary>True if produced records are checked against the schema registry.</summary>
    public bool EnforcesSchemas => RequiresKeySchema || RequiresValueSchema || ValidatesContent;

    /// <summary>cleanup.policy.</summary>
    public TopicCleanup Cleanup { get; init; } = TopicCleanup.Delete;

    /// <summary>True while the topic is compacted only by a default that some node's configuration contradicts.</summary>
    public bool IsCompactionPaused { get; init; }

    /// <summary>min.cleanable.dirty.ratio: a log is compacted when more than this part of its closed segments is dirty. 0 to 1.</summary>
    public double DirtyRatioMin { get; init; } = 0.5;

    /// <summary>delete.retention.ms: how long a tombstone is kept after the first compaction that sees it. Default 1 day.</summary>
    public long DeleteRetentionMs { get; init; } = 24L * 3600 * 1000;

    /// <summary>min.compaction.lag.ms: a segment is not compacted until this long after its last append.</summary>
    public long CompactionLagMsMin { get; init; }

    /// <summary>max.compaction.lag.ms: records older than this are compacted whatever the dirty ratio is.</summary>
    public long CompactionLagMsMax { get; init; } = long.MaxValue;

    /// <summary>True when the newest record of each key is kept and older ones are not.</summary>
    public bool IsCompacted => (Cleanup & TopicCleanup.Compact) != 0;

    /// <summary>True when old segments are deleted by age and size. A mirror topic follows its source's log start instead.</summary>
    public bool HasDeletePolicy => (Cleanup & TopicCleanup.Delete) != 0 && !IsMirror;

    /// <summary>Age of a segment at which it is rolled: segment.ms, or less when its records must be compacted earlier.</summary>
    public long RollMsMax => IsCompacted ? Math.Min(SegmentAgeMsMax, Math.Max(1, CompactionLagMsMax)) : SegmentAgeMsMax;

    /// <summary>index.interval.bytes: bytes of log between two index entries.</summary>
    public int IndexIntervalBytes { get; init; } = 4096;

    /// <summary>min.insync.replicas: replicas that must have a record before a quorum acknowledgement, if more than a majority.</summary>
    public int InSyncReplicasMin { get; init; } = 1;

    /// <summary>compression.type: the codec of stored batches, or null to keep the producer's.</summary>
    public CompressionCodec? Compression { get; init; }

    /// <summary>compression.gzip.level, or null for the codec's default.</summary>
    public int? GzipLevel { get; init; }

    /// <summary>compression.lz4.level, or null for the codec's default.</summary>
    public int? Lz4Level { get; init; }

    /// <summary>compression.zstd.level, or null for the codec's default.</summary>
    public int? ZstdLevel { get; init; }

    /// <summary>The level of <see cref="Compression"/>, or null for the codec's default.</summary>
    public int? CompressionLevel => Compression switch
    {
        CompressionCodec.Gzip => GzipLevel,
        CompressionCodec.Lz4 => Lz4Level,
        CompressionCodec.Zstd => ZstdLevel,
        _ => null,
    };

    /// <summary>
    /// The original text of settings that no property reflects, by key: Kafka's keys that have no effect, values beyond a broker limit, and
    /// values in another spelling.
    /// </summary>
    public ImmutableSortedDictionary<string, string> VerbatimSettings { get; init; } = ImmutableSortedDictionary<string, string>.Empty;
}
