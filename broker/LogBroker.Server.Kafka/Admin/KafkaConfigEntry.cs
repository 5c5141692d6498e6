using LogBroker.Metadata;

namespace LogBroker.Server.Kafka;

/// <summary>The source of a value; numbers as in Kafka's protocol.</summary>
internal enum KafkaConfigSource : sbyte
{
    /// <summary>It was set on the topic.</summary>
    Topic = 1,

    /// <summary>A dynamic broker config, set at runtime.</summary>
    DynamicBroker = 2,

    /// <summary>A default of the cluster, set at runtime.</summary>
    DynamicDefaultBroker = 3,

    /// <summary>The node's static configuration.</summary>
    StaticBroker = 4,

    /// <summary>The built-in default.</summary>
    Default = 5,

    /// <summary>It was set on the group.</summary>
    Group = 8,
}

/// <summary>A value, with the key and source that set it. One without a name is not listed among the synonyms.</summary>
internal readonly record struct KafkaConfigSynonym(string? Name, string Value, KafkaConfigSource Source);

/// <summary>A configuration value as reported to Kafka clients.</summary>
/// <param name="Name">The key.</param>
/// <param name="Type">The value type.</param>
/// <param name="Documentation">The key's meaning in this broker.</param>
/// <param name="IsReadOnly">True when no client can change it.</param>
/// <param name="Synonyms">The effective value, then those that it overrides, in order of precedence.</param>
internal sealed record KafkaConfigEntry(
    string Name, TopicConfigType Type, string Documentation, bool IsReadOnly, IReadOnlyList<KafkaConfigSynonym> Synonyms)
{
    /// <summary>The effective value.</summary>
    public string Value => Synonyms[0].Value;

    /// <summary>The source of the effective value.</summary>
    public KafkaConfigSource Source => Synonyms[0].Source;
}
