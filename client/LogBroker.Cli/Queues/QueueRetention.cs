using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The topic setting that makes retention wait for queues.</summary>
internal static class QueueRetention
{
    public const string Key = "retention.queues";
    public const string Wait = "wait";

    /// <summary>Warns if a topic can delete records that a queue has not finished. Says nothing if its settings cannot be read.</summary>
    public static async Task WarnAsync(CommandContext context, LogBrokerClient client, IEnumerable<string> topics, CancellationToken ct)
    {
        foreach (string topic in topics)
        {
            IReadOnlyList<TopicConfigEntry> config = (await FindAsync(client, topic, ct))?.Config ?? [];
            if (config.Count > 0 && !config.Any(entry => entry is { Key: Key, Value: Wait }))
            {
                context.Info($"warning: the retention of topic {topic} can delete records that the queue has not finished; "
                    + $"prevent that with: logbroker topic alter {topic} --set {Key}={Wait}");
            }

            if (config.Any(entry => entry.Key == "cleanup.policy" && entry.Value.Contains("compact", StringComparison.Ordinal)))
            {
                context.Info($"warning: topic {topic} is compacted, so the queue may miss a record whose key is written again");
            }
        }
    }

    /// <summary>Describes a topic; null if it does not exist.</summary>
    public static async Task<TopicDescription?> FindAsync(LogBrokerClient client, string topic, CancellationToken ct)
    {
        try
        {
            return await client.Topics.GetAsync(topic, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }
    }
}
