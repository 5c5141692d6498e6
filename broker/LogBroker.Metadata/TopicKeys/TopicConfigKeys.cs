using System.Text;
using LogBroker.Protocol;
using LogBroker.Storage;
using static LogBroker.Metadata.TopicKeyTypes;

namespace LogBroker.Metadata;

/// <summary>One configuration key of topics.</summary>
/// <param name="Key">The name, as in Kafka where Kafka has it.</param>
/// <param name="Documentation">What it does, with unit and range, in one or two sentences.</param>
/// <param name="Apply">Parses a value and applies it to a configuration, or returns an error.</param>
/// <param name="Show">Formats a configuration's value as text that <see cref="Apply"/> accepts.</param>
public sealed record TopicConfigKey(
    string Key,
    string Documentation,
    Func<TopicConfig, string, Result<TopicConfig>> Apply,
    Func<TopicConfig, string> Show)
{
    /// <summary>The type of its values.</summary>
    public TopicConfigType Type { get; init; } = TopicConfigType.Text;

    /// <summary>True for a key that gRPC lists only for topics that set it. Kafka's protocol lists all keys.</summary>
    public bool IsListedOnlyWhenSet { get; init; }
}

/// <summary>The value type of a key, numbered as in Kafka's protocol.</summary>
public enum TopicConfigType
{
    /// <summary>true or false.</summary>
    Flag = 1,

    /// <summary>Any text.</summary>
    Text = 2,

    /// <summary>A 32-bit integer.</summary>
    Int32 = 3,

    /// <summary>A 64-bit integer.</summary>
    Int64 = 5,

    /// <summary>A fraction.</summary>
    Ratio = 6,

    /// <summary>A comma-separated list.</summary>
    List = 7,
}

/// <summary>The topic configuration keys: the single source of validation, defaults and documentation. Pure and thread-safe.</summary>
public static class TopicConfigKeys
{
    /// <summary>The key that chooses the codec of stored batches.</summary>
    public const string CompressionType = "compression.type";

    /// <summary>The key of retention's time limit.</summary>
    public const string RetentionMs = "retention.ms";

    /// <summary>The key that makes retention wait for queues.</summary>
    public const string RetentionQueues = "retention.queues";

    /// <summary>The default of <see cref="RetentionQueues"/>. It is never stored, because version 0.6.0 rejects it.</summary>
    public const string RetentionQueuesAuto = "auto";

    /// <summary>The key that marks <see cref="RetentionMs"/> as another cluster's default. Version 0.6.0 keeps and ignores it.</summary>
    public const string InheritedRetention = "retention.ms.inherited";

    /// <summary>The key that marks a queue's dead-letter topic. Version 0.6.0 keeps and ignores it.</summary>
    public const string DeadLetters = "queue.dead.letters";

    /// <summary>The key that makes a topic a mirror.</summary>
    public const string MirrorSource = "mirror.source";

    /// <summary>The key that lists a topic's ids in the clusters that it was mirrored from.</summary>
    public const string MirrorOrigins = "mirror.origins";

    /// <summary>The key that names the cluster that a topic mirrored until its promotion. Version 0.6.0 keeps and ignores it.</summary>
    public const string PromotedFrom = "mirror.promoted.from";

    /// <summary>The key that marks a topic that got more partitions while it had records. Version 0.6.0 keeps and ignores it.</summary>
    public const string MisplacedKeys = "table.keys.misplaced";

    private const int MirrorOriginsCharsMax = 1_024;

    /// <summary>The longest string in a metadata record. Kafka has the same limit.</summary>
    private const int ValueBytesMax = short.MaxValue;

    private const int SegmentAgeMsMin = 1_000;
    private const int IndexIntervalBytesMin = 64;
    private const int IndexIntervalBytesMax = 1024 * 1024;

    private static readonly TopicConfigKey[] AlwaysListed =
    [
        Policy("cleanup.policy",
            "delete: whole segments are deleted by age and size. compact: the newest record of each key is kept, and records must have "
            + "keys. compact,delete: both. Empty: all records are kept."),
        Duration("delete.retention.ms",
            "How long a tombstone is kept after the first compaction that processes it. A consumer that needs longer to read the whole "
            + "log may miss a deletion.",
            0, long.MaxValue, isUnboundedAllowed: false,
            c => c.DeleteRetentionMs, (c, v) => c with { DeleteRetentionMs = v }),
        Choice("durability",
            "fsync: with acks=all, records are on the disks of a majority before they are acknowledged. memory: its page caches "
            + "suffice, and a power cut may lose them.",
            [("fsync", TopicDurability.Fsync), ("memory", TopicDurability.Memory)],
            c => c.Durability, (c, v) => c with { Durability = v }),
        Size("index.interval.bytes",
            $"Bytes of log between two entries of the sparse indexes, clamped to {IndexIntervalBytesMin} to {IndexIntervalBytesMax}.",
            0, int.MaxValue, isUnboundedAllowed: false,
            c => c.IndexIntervalBytes, (c, v) => c with { IndexIntervalBytes = (int)v })
            .Clamped(IndexIntervalBytesMin, IndexIntervalBytesMax),
        Duration("max.compaction.lag.ms",
            "Records older than this are compacted whatever the dirty ratio is; the active segment is rolled at this age.",
            1, long.MaxValue, isUnboundedAllowed: false,
            c => c.CompactionLagMsMax, (c, v) => c with { CompactionLagMsMax = v }),
        Size("max.message.bytes",
            "The largest record batch, header included; a batch must also fit into a segment, and into "
            + $"{HumanUnits.OfBytes(Limits.BatchBytesMax)}.",
            0, int.MaxValue, isUnboundedAllowed: false,
            c => c.BatchBytesMax, (c, v) => c with { BatchBytesMax = (int)v }).Clamped(BatchHeader.Bytes, Limits.BatchBytesMax),
        Duration("message.timestamp.after.max.ms",
            "Records whose timestamp is further ahead of the broker's clock are refused; with LogAppendTime none is.",
            0, long.MaxValue, isUnboundedAllowed: false,
            c => c.TimestampAheadMsMax, (c, v) => c with { TimestampAheadMsMax = v }),
        Duration("message.timestamp.before.max.ms",
            "Records whose timestamp is further behind the broker's clock are refused; with LogAppendTime none is.",
            0, long.MaxValue, isUnboundedAllowed: false,
            c => c.TimestampBehindMsMax, (c, v) => c with { TimestampBehindMsMax = v }),
        Choice("message.timestamp.type",
            "CreateTime: a record's timestamp is the producer's. LogAppendTime: it is the broker's, at append.",
            [("CreateTime", TopicTimestampType.CreateTime), ("LogAppendTime", TopicTimestampType.LogAppendTime)],
            c => c.TimestampType, (c, v) => c with { TimestampType = v }),
        Ratio("min.cleanable.dirty.ratio",
            "A partition is compacted when more than this part of its closed segments was not compacted yet. An idle partition may be "
            + "compacted at any ratio.",
            c => c.DirtyRatioMin, (c, v) => c with { DirtyRatioMin = v }),
        Duration("min.compaction.lag.ms",
            "A segment is not compacted until this long after its last append.",
            0, long.MaxValue, isUnboundedAllowed: false,
            c => c.CompactionLagMsMin, (c, v) => c with { CompactionLagMsMin = v }),
        Size("retention.bytes",
            "The oldest segments of a partition beyond this size may be deleted; -1 or less is no bound.",
            long.MinValue, long.MaxValue, isUnboundedAllowed: false,
            c => c.RetentionBytes, (c, v) => c with { RetentionBytes = v }).Clamped(-1, long.MaxValue),
        Duration(RetentionMs,
            "A segment may be deleted this long after its last append; -1 keeps it forever.",
            0, long.MaxValue, isUnboundedAllowed: true,
            c => c.RetentionMs, (c, v) => c with { RetentionMs = v }),
        Size("segment.bytes",
            "A segment is rolled before it grows beyond this.",
            Limits.SegmentBytesMin, int.MaxValue, isUnboundedAllowed: false,
            c => c.SegmentBytesMax, (c, v) => c with { SegmentBytesMax = (int)v }),
        Duration("segment.ms",
            $"A segment is rolled this long after its first append, but not before {SegmentAgeMsMin} ms.",
            1, long.MaxValue, isUnboundedAllowed: false,
            c => c.SegmentAgeMsMax, (c, v) => c with { SegmentAgeMsMax = v }).Clamped(SegmentAgeMsMin, long.MaxValue),
        Duration("table.ttl.ms",
            "Records older than this, by their timestamps, are not found when the topic is read by key; -1 is no bound.",
            0, long.MaxValue / 2, isUnboundedAllowed: true,
            c => c.TableTtlMs, (c, v) => c with { TableTtlMs = v }),
    ];

    private static readonly TopicConfigKey[] ListedOnlyWhenSet =
    [
        Choice<CompressionCodec?>(CompressionType,
            "producer: batches are stored as they were sent. Any other value: the broker converts new batches to that codec.",
            [
                ("producer", null), ("uncompressed", CompressionCodec.None), ("gzip", CompressionCodec.Gzip),
                ("snappy", CompressionCodec.Snappy), ("lz4", CompressionCodec.Lz4), ("zstd", CompressionCodec.Zstd),
            ],
            c => c.Compression, (c, v) => c with { Compression = v }),
        Level("gzip", -1, -1, 9, c => c.GzipLevel, (c, v) => c with { GzipLevel = v }),
        Level("lz4", 9, 1, 17, c => c.Lz4Level, (c, v) => c with { Lz4Level = v }),
        Level("zstd", 3, -131_072, 22, c => c.ZstdLevel, (c, v) => c with { ZstdLevel = v }),
        Identifier(MirrorSource,
            "Identifies the topic of another cluster that logbroker mirror copies into this one. While it is set, producers are refused "
            + "and retention deletes nothing.",
            Limits.MirrorSourceCharsMax, c => c.MirrorSource, (c, v) => c with { MirrorSource = v }),
        Identifier(MirrorOrigins,
            "The topic's ids in the clusters that logbroker mirror has copied it from, separated by commas. Dead letters and the progress "
            + "of redrives and replays name these ids.",
            MirrorOriginsCharsMax, c => c.MirrorOrigins, (c, v) => c with { MirrorOrigins = v }),
        Identifier(PromotedFrom,
            "The id of the cluster that the topic mirrored until its promotion. A mirror of that cluster that selects the topic creates no "
            + "topic and adds no ACL. Removing mirror.source sets it, and setting mirror.source removes it.",
            Limits.MirrorSourceCharsMax, c => c.PromotedFrom, (c, v) => c with { PromotedFrom = v }),
        Choice(RetentionQueues,
            "wait: retention deletes no record that a queue has not finished. ignore: it does. auto: only a default time limit waits, and "
            + "only for queues with a dead-letter topic.",
            [(RetentionQueuesAuto, RetentionForQueues.Auto), ("ignore", RetentionForQueues.Ignore), ("wait", RetentionForQueues.Wait)],
            c => c.RetentionForQueues, (c, v) => c with { RetentionForQueues = v }),
        Flag(InheritedRetention,
            "true: retention.ms was the default of the cluster that the topic was mirrored or restored from, and waits for queues as a "
            + "default does. Setting or unsetting retention.ms ends that.",
            c => c.IsRetentionMsInherited, (c, v) => c with { IsRetentionMsInherited = v }),
        Flag(DeadLetters,
            "true: the topic is or was the dead-letter topic of a queue. The controller sets it once, together with retention.ms=-1 unless "
            + "the topic has a time limit of its own.",
            c => c.HasDeadLetters, (c, v) => c with { HasDeadLetters = v }),
        Flag("search.index",
            "true: each replica keeps an index of words, with which a search skips records. false: a search scans all of them.",
            c => c.HasSearchIndex, (c, v) => c with { HasSearchIndex = v }),
        Flag(MisplacedKeys,
            "true: keys may lie outside their partitions, so table reads and conditions on keys are refused. The broker sets it when a "
            + "topic with records gets more partitions.",
            c => c.HasMisplacedKeys, (c, v) => c with { HasMisplacedKeys = v }),
        .. ArchiveTopicKeys.All,
        .. SchemaTopicKeys.All,
        Integer("min.insync.replicas",
            "With acks=all, this many replicas have a record before it is acknowledged. A value below a majority acts as a majority, "
            + "and one above the replica count as all replicas.",
            1, int.MaxValue, c => c.InSyncReplicasMin, (c, v) => c with { InSyncReplicasMin = v }),
    ];

    /// <summary>All keys in order of name.</summary>
    public static IReadOnlyList<TopicConfigKey> All { get; } =
    [
        .. AlwaysListed.Concat(ListedOnlyWhenSet.Select(k => k with { IsListedOnlyWhenSet = true })).Concat(NoEffectTopicKeys.All)
            .OrderBy(k => k.Key, StringComparer.Ordinal),
    ];

    /// <summary>The keys that a user may want to set, although a topic's description lacks them until then.</summary>
    public static IEnumerable<TopicConfigKey> Optional => ListedOnlyWhenSet.Where(k => !IsState(k.Key));

    /// <summary>True for the keys that the broker or <c>logbroker mirror</c> sets.</summary>
    public static bool IsState(string key) =>
        key is MirrorSource or MirrorOrigins or PromotedFrom or MisplacedKeys or InheritedRetention or DeadLetters;

    /// <summary>
    /// The effective configuration of <paramref name="overrides"/> on top of <paramref name="defaults"/>. All problems are reported
    /// together in one <see cref="ErrorCode.InvalidConfig"/>; the error's metadata has one entry per invalid key.
    /// </summary>
    public static Result<TopicConfig> Resolve(TopicConfig defaults, IReadOnlyDictionary<string, string> overrides)
    {
        TopicConfig config = defaults;
        var errors = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach ((string key, string value) in overrides)
        {
            if (Find(key) is not { } known)
            {
                errors[key] = UnknownKey(key);
                continue;
            }

            Result<TopicConfig> applied = Encoding.UTF8.GetByteCount(value) > ValueBytesMax
                ? new BrokerError(ErrorCode.InvalidConfig, $"{key}: {ShownValue.Of(value)} is longer than {ValueBytesMax} bytes")
                : known.Apply(config, value);
            if (applied.IsOk)
            {
                config = applied.Value;
            }
            else
            {
                errors[key] = applied.Error.Message;
            }
        }

        // As in Kafka, the cluster's defaults may contradict each other. The minimum then holds.
        bool setsLag = overrides.ContainsKey("min.compaction.lag.ms") || overrides.ContainsKey("max.compaction.lag.ms");
        if (errors.Count == 0 && setsLag && config.CompactionLagMsMin > config.CompactionLagMsMax)
        {
            errors["min.compaction.lag.ms"] =
                $"min.compaction.lag.ms {config.CompactionLagMsMin} is above max.compaction.lag.ms {config.CompactionLagMsMax}";
        }

        if (errors.Count == 0 && (NoEffectTopicKeys.FindViolation(config) ?? ArchiveTopicKeys.FindViolation(config)) is { } violation)
        {
            errors[violation.Key] = violation.Message;
        }

        return errors.Count == 0 ? config : InvalidConfig(errors);
    }

    /// <summary>The keys that make <paramref name="other"/> equal to <paramref name="config"/>, with their values.</summary>
    public static Dictionary<string, string> Differences(TopicConfig config, TopicConfig other) => All
        .Where(key => key.Show(config) != key.Show(other) && key.Apply(other, key.Show(config)).IsOk)
        .ToDictionary(key => key.Key, key => key.Show(config));

    /// <summary>The key of this name, or null.</summary>
    public static TopicConfigKey? Find(string key) => All.FirstOrDefault(k => k.Key == key);

    /// <summary>The error message for an unknown key.</summary>
    public static string UnknownKey(string key)
    {
        string? nearest = NearestName.Of(key, All.Select(k => k.Key));
        return $"unknown key {ShownValue.Of(key)}" + (nearest is null ? "" : $"; did you mean {nearest}?");
    }

    /// <summary>The error that lists problems by key.</summary>
    public static BrokerError InvalidConfig(IReadOnlyDictionary<string, string> errors)
    {
        var metadata = new Dictionary<string, string>();
        foreach ((string key, string error) in errors)
        {
            string shown = ShownValue.Of(key);
            metadata[shown[1..^1]] = error;
        }

        return new BrokerError(ErrorCode.InvalidConfig, "config: " + string.Join("; ", errors.Values)) { Metadata = metadata };
    }
}
