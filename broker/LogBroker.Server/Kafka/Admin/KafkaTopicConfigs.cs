using LogBroker.Metadata;
using LogBroker.Server.Configuration;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>The configuration of topics as reported to Kafka clients. Immutable.</summary>
internal sealed class KafkaTopicConfigs(EffectiveConfig config)
{
    private static readonly TopicConfig BuiltIn = new();

    /// <summary>Broker key names that are not simply "log." plus the topic key.</summary>
    private static readonly Dictionary<string, string> NodeKeys = new(StringComparer.Ordinal)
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
    };

    /// <summary>The configuration of a topic that sets nothing.</summary>
    public TopicConfig Defaults { get; } = TopicConfigKeys.Resolve(
        BuiltIn, ConfigTable.All.Where(k => k.TopicKey is not null).ToDictionary(k => k.TopicKey!, config.Text)).Value;

    /// <summary>All keys of a topic, in order of name.</summary>
    /// <param name="overrides">What was set on the topic.</param>
    /// <param name="effective">Its effective configuration.</param>
    public IEnumerable<KafkaConfigEntry> Of(IReadOnlyDictionary<string, string> overrides, TopicConfig effective) =>
        TopicConfigKeys.All.Select(key => new KafkaConfigEntry(
            key.Key,
            key.Type,
            key.Documentation,
            IsReadOnly: false,
            overrides.ContainsKey(key.Key)
                ? [new KafkaConfigSynonym(key.Key, key.Show(effective), KafkaConfigSource.Topic), .. NodeSynonyms(key)]
                : NodeSynonyms(key)));

    /// <summary>This node's topic defaults, under their broker key names.</summary>
    public IEnumerable<KafkaConfigEntry> BrokerDefaults() => TopicConfigKeys.All.Select(key =>
        new KafkaConfigEntry(NodeKeyOf(key), key.Type, key.Documentation, IsReadOnly: true, NodeSynonyms(key)));

    private static string NodeKeyOf(TopicConfigKey key) => NodeKeys.GetValueOrDefault(key.Key, "log." + key.Key);

    private KafkaConfigSynonym[] NodeSynonyms(TopicConfigKey key)
    {
        string name = NodeKeyOf(key);
        var builtIn = new KafkaConfigSynonym(name, key.Show(BuiltIn), KafkaConfigSource.Default);
        string configured = key.Show(Defaults);
        return configured == builtIn.Value ? [builtIn]
            : [new KafkaConfigSynonym(name, configured, KafkaConfigSource.StaticBroker), builtIn];
    }
}
