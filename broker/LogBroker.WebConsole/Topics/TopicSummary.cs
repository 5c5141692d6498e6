using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>The figures of a topic, for the list and for the heading of its page.</summary>
internal static class TopicSummary
{
    public static object Of(TopicDescription topic) => Of(new SurveyedTopic(topic, Unreported: []));

    public static object Of(SurveyedTopic surveyed) => Of(surveyed.Topic, [.. surveyed.Topic.Partitions.Where(surveyed.HasFigures)]);

    private static object Of(TopicDescription topic, PartitionDescription[] counted) => new
    {
        topic.Name,
        topic.IsInternal,
        Partitions = topic.Partitions.Count,
        Replicas = topic.ReplicationFactor,
        Records = counted.Sum(p => p.Records),
        Bytes = counted.Sum(p => p.SizeBytes),
        ArchivedBytes = counted.Sum(p => p.ArchivedBytes),
        Uncounted = topic.Partitions.Count - counted.Length,
        Offline = topic.Partitions.Count(p => p.State != PartitionState.Online),
        Mirror = topic.Mirror is { } mirror
            ? new { mirror.Source, Lag = MirrorText.Lag(mirror), IsStale = MirrorText.IsStale(mirror), mirror.LastReport?.Problem }
            : null,

        // Null for a user who may not read the configuration.
        IsTable = topic.Config.FirstOrDefault(c => c.Key == "cleanup.policy")?.Value.Contains("compact", StringComparison.Ordinal),
        Enforcement = new
        {
            KeyIds = IsOn(topic, "confluent.key.schema.validation"),
            ValueIds = IsOn(topic, "confluent.value.schema.validation"),
            Content = IsOn(topic, "schema.content.validation"),
        },
    };

    private static bool IsOn(TopicDescription topic, string key) => topic.Config.Any(c => c.Key == key && c.Value == "true");
}
