using System.Globalization;
using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Where Kafka's clients send a load.</summary>
/// <param name="Address">The bootstrap servers.</param>
/// <param name="TopicPrefix">The start of the names of the load's topics.</param>
/// <param name="TopicConfig">The topic settings for the scenario's durability class.</param>
internal sealed record KafkaTarget(string Address, string TopicPrefix, IReadOnlyDictionary<string, string> TopicConfig)
{
    public bool Owns(string topic) => topic.StartsWith(TopicPrefix, StringComparison.Ordinal);

    /// <summary>The settings of the durability class, and the scenario's own.</summary>
    public IReadOnlyDictionary<string, string> TopicConfigOf(Scenario scenario)
    {
        var config = new Dictionary<string, string>(TopicConfig);
        if (scenario.SegmentBytes is { } segmentBytes)
        {
            config["segment.bytes"] = segmentBytes.ToString(CultureInfo.InvariantCulture);
        }

        if (scenario.RetentionBytes is { } retentionBytes)
        {
            config["retention.bytes"] = retentionBytes.ToString(CultureInfo.InvariantCulture);
        }

        return config;
    }
}
