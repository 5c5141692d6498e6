using LogBroker.Cluster;

namespace LogBroker.Server;

/// <summary>Where a value comes from; numbers as in Kafka's protocol.</summary>
internal enum KafkaConfigSource : sbyte
{
    /// <summary>It was set on the topic.</summary>
    Topic = 1,

    /// <summary>It was set for the node while that ran.</summary>
    RunningNode = 2,

    /// <summary>The configuration of the node says so.</summary>
    Node = 4,

    /// <summary>Nobody has said anything.</summary>
    Default = 5,
}

/// <summary>A value, and the name under which it was said.</summary>
internal readonly record struct KafkaConfigSynonym(string Name, string Value, KafkaConfigSource Source);

/// <summary>A configuration value as Kafka's clients are told of it.</summary>
/// <param name="Name">The key.</param>
/// <param name="Type">What its values are.</param>
/// <param name="Documentation">What it does here.</param>
/// <param name="IsReadOnly">True when no client can change it.</param>
/// <param name="Synonyms">The value in force, and behind it those that would be in force without the ones before.</param>
internal sealed record KafkaConfigEntry(
    string Name, TopicConfigType Type, string Documentation, bool IsReadOnly, IReadOnlyList<KafkaConfigSynonym> Synonyms)
{
    /// <summary>The value in force.</summary>
    public string Value => Synonyms[0].Value;

    /// <summary>Where it comes from.</summary>
    public KafkaConfigSource Source => Synonyms[0].Source;
}
