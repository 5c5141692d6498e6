using System.Globalization;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>The cluster's defaults under the names and in the units of Kafka's broker keys. Pure.</summary>
internal static class KafkaDefaults
{
    private const string OffsetsRetentionMinutes = "offsets.retention.minutes";

    /// <summary>The broker keys that are not "log." followed by the topic key.</summary>
    private static readonly Dictionary<string, string> Names = new(StringComparer.Ordinal)
    {
        ["compression.gzip.level"] = "compression.gzip.level",
        ["compression.lz4.level"] = "compression.lz4.level",
        ["compression.type"] = "compression.type",
        ["compression.zstd.level"] = "compression.zstd.level",
        ["delete.retention.ms"] = "log.cleaner.delete.retention.ms",
        ["file.delete.delay.ms"] = "log.segment.delete.delay.ms",
        ["flush.messages"] = "log.flush.interval.messages",
        ["flush.ms"] = "log.flush.interval.ms",
        ["max.compaction.lag.ms"] = "log.cleaner.max.compaction.lag.ms",
        ["max.message.bytes"] = "message.max.bytes",
        ["min.cleanable.dirty.ratio"] = "log.cleaner.min.cleanable.ratio",
        ["min.compaction.lag.ms"] = "log.cleaner.min.compaction.lag.ms",
        ["min.insync.replicas"] = "min.insync.replicas",
        ["segment.index.bytes"] = "log.index.size.max.bytes",
        ["segment.jitter.ms"] = "log.roll.jitter.ms",
        ["segment.ms"] = "log.roll.ms",
        ["unclean.leader.election.enable"] = "unclean.leader.election.enable",
        [DefaultKeys.Partitions] = DefaultKeys.Partitions,
        [DefaultKeys.OffsetsRetention] = OffsetsRetentionMinutes,
        [DefaultKeys.TransactionalIdExpiry] = DefaultKeys.TransactionalIdExpiry,
        [DefaultKeys.ReplaceAfter] = DefaultKeys.ReplaceAfter,
    };

    /// <summary>The built-in values that Kafka has under another key. It lists them only behind a value of the broker.</summary>
    private static readonly Dictionary<string, KafkaConfigSynonym> BuiltInUnderOtherKey = new(StringComparer.Ordinal)
    {
        ["flush.ms"] = new("log.flush.scheduler.interval.ms", "9223372036854775807", KafkaConfigSource.Default),
        ["retention.ms"] = new("log.retention.hours", "168", KafkaConfigSource.Default),
        ["segment.jitter.ms"] = new("log.roll.jitter.hours", "0", KafkaConfigSource.Default),
        ["segment.ms"] = new("log.roll.hours", "168", KafkaConfigSource.Default),
    };

    /// <summary>The default that a broker key names, or null.</summary>
    public static DefaultKey? Find(string name) => DefaultKeys.All.FirstOrDefault(key => NameOf(key.Name) == name);

    /// <summary>The default's broker key in milliseconds, for one such as log.retention.hours; otherwise null.</summary>
    public static string? InMilliseconds(string name) =>
        name.Split('.') is [.. var start, "hours" or "minutes"] && Find(string.Join('.', [.. start, "ms"])) is { } key
            ? NameOf(key.Name)
            : null;

    /// <summary>The message of a refused change, with the broker key before each reason.</summary>
    public static string MessageOf(BrokerError error) => error is { Code: ErrorCode.InvalidConfig, Metadata.Count: > 0 }
        ? string.Join("; ", error.Metadata.Select(entry => $"Invalid value for configuration {NameOf(entry.Key)} ({entry.Value})"))
        : error.Message;

    /// <summary>All defaults, as the description of a node has them.</summary>
    public static IEnumerable<KafkaConfigEntry> Of(EffectiveDefaults defaults) =>
        DefaultKeys.All.Select(key => EntryOf(key, SynonymsOf(key, defaults)));

    /// <summary>The defaults that were set, as the description of the default broker has them.</summary>
    public static IEnumerable<KafkaConfigEntry> SetIn(EffectiveDefaults defaults) => DefaultKeys.All
        .Where(key => defaults.SourceOf(key) == DefaultSource.Set)
        .Select(key => EntryOf(key, SynonymsOf(key, defaults)[..1]))
        .OrderBy(entry => entry.Name, StringComparer.Ordinal);

    /// <summary>The value in force, and then those that it overrides.</summary>
    public static KafkaConfigSynonym[] SynonymsOf(DefaultKey key, EffectiveDefaults defaults)
    {
        List<KafkaConfigSynonym> synonyms = [];
        void Add(string value, KafkaConfigSource source) => synonyms.Add(new(NameOf(key.Name), ToKafka(key, value), source));

        if (defaults.SourceOf(key) == DefaultSource.Set)
        {
            Add(key.Show(defaults.Values), KafkaConfigSource.DynamicDefaultBroker);
        }

        if (key.Show(defaults.Configured) != key.BuiltIn)
        {
            Add(key.Show(defaults.Configured), KafkaConfigSource.StaticBroker);
        }

        if (BuiltInUnderOtherKey.TryGetValue(key.Name, out KafkaConfigSynonym builtIn))
        {
            synonyms.Add(synonyms.Count > 0 ? builtIn : builtIn with { Name = null, Value = key.BuiltIn });
        }
        else
        {
            Add(key.BuiltIn, KafkaConfigSource.Default);
        }

        return [.. synonyms];
    }

    /// <summary>The change that a request asks of the default broker. Keys that are no defaults are left out.</summary>
    /// <param name="changes">The broker keys, each with its new value or with null when it is deleted.</param>
    /// <param name="validateOnly">True to change nothing.</param>
    public static Result<DefaultsChange> ChangeOf(IEnumerable<(string Key, string? Value)> changes, bool validateOnly)
    {
        var set = new Dictionary<string, string>(StringComparer.Ordinal);
        var unset = new HashSet<string>(StringComparer.Ordinal);
        foreach ((string name, string? value) in changes)
        {
            if (Find(name) is not { } key)
            {
                continue;
            }

            if (set.ContainsKey(key.Name) || unset.Contains(key.Name))
            {
                return new BrokerError(ErrorCode.InvalidArgument, $"{name} is in the request twice");
            }

            if (value is null)
            {
                unset.Add(key.Name);
            }
            else
            {
                set.Add(key.Name, FromKafka(key, value));
            }
        }

        return new DefaultsChange(set, unset, validateOnly);
    }

    private static string NameOf(string key) => Names.GetValueOrDefault(key, "log." + key);

    private static KafkaConfigEntry EntryOf(DefaultKey key, KafkaConfigSynonym[] synonyms) =>
        new(NameOf(key.Name),
            key.Name is DefaultKeys.OffsetsRetention or DefaultKeys.TransactionalIdExpiry ? TopicConfigType.Int32 : key.Type,
            key.Documentation, IsReadOnly: false, synonyms);

    /// <summary>Kafka has both expiries as 32-bit numbers, whose largest stands for no limit.</summary>
    private static string ToKafka(DefaultKey key, string value)
    {
        long unit = key.Name switch
        {
            DefaultKeys.OffsetsRetention => TimeSpan.MillisecondsPerMinute,
            DefaultKeys.TransactionalIdExpiry => 1,
            _ => 0,
        };
        if (unit == 0)
        {
            return value;
        }

        long ms = long.Parse(value, CultureInfo.InvariantCulture);
        return (ms < 0 ? int.MaxValue : Math.Min(ms / unit, int.MaxValue)).ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>To Kafka every negative log.retention.ms means forever.</summary>
    private static string FromKafka(DefaultKey key, string value) =>
        (key.Name, long.TryParse(value, CultureInfo.InvariantCulture, out long number)) switch
        {
            (DefaultKeys.OffsetsRetention, true) when number == int.MaxValue => "-1",
            (DefaultKeys.OffsetsRetention, true) => $"{value.Trim()}m",
            ("retention.ms", true) when number < 0 => "-1",
            _ => value,
        };
}
