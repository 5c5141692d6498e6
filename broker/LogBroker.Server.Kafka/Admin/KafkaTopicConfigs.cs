using LogBroker.Metadata;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>The configuration of topics as reported to Kafka clients. Pure.</summary>
internal static class KafkaTopicConfigs
{
    private static readonly TopicConfig BuiltIn = new();

    /// <summary>All keys of a topic, in order of name.</summary>
    /// <param name="overrides">What was set on the topic.</param>
    /// <param name="effective">Its effective configuration.</param>
    /// <param name="defaults">The cluster's defaults.</param>
    public static IEnumerable<KafkaConfigEntry> Of(
        IReadOnlyDictionary<string, string> overrides, TopicConfig effective, EffectiveDefaults defaults) =>
        TopicConfigKeys.All.Select(key => new KafkaConfigEntry(
            key.Key,
            key.Type,
            key.Documentation,
            IsReadOnly: false,
            overrides.ContainsKey(key.Key)
                ? [new KafkaConfigSynonym(key.Key, key.Show(effective), SourceOf(key)), .. DefaultsOf(key, defaults)]
                : DefaultsOf(key, defaults)));

    /// <summary>Tools that reconcile topics with a specification delete the topic's own settings, and MirrorMaker copies them.</summary>
    private static KafkaConfigSource SourceOf(TopicConfigKey key) =>
        key.Key is TopicConfigKeys.MisplacedKeys or TopicConfigKeys.InheritedRetention or TopicConfigKeys.DeadLetters
            or TopicConfigKeys.PromotedFrom
            ? KafkaConfigSource.StaticBroker
            : KafkaConfigSource.Topic;

    private static KafkaConfigSynonym[] DefaultsOf(TopicConfigKey key, EffectiveDefaults defaults) => DefaultKeys.Of(key) is { } known
        ? KafkaDefaults.SynonymsOf(known, defaults)
        : [new KafkaConfigSynonym(Name: null, key.Show(BuiltIn), KafkaConfigSource.Default)];
}
