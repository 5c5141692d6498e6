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

    /// <summary>Warns if a topic can delete a record before it is due. Says nothing if its settings cannot be read.</summary>
    public static async Task WarnOfDelayAsync(CommandContext context, string topic, TimeSpan delay, CancellationToken ct)
    {
        Dictionary<string, string> config;
        try
        {
            await using LogBrokerClient client = context.CreateQuickClient();
            config = (await client.Topics.GetAsync(topic, ct)).Config.ToDictionary(entry => entry.Key, entry => entry.Value);
        }
        catch (LogBrokerException)
        {
            return;
        }

        bool deletes = config.GetValueOrDefault("cleanup.policy", "").Contains("delete", StringComparison.Ordinal);
        if (deletes && config.GetValueOrDefault(Key) != Wait
            && HumanUnits.TryParseMilliseconds(config.GetValueOrDefault("retention.ms"), out long retentionMs)
            && retentionMs >= 0 && retentionMs <= delay.TotalMilliseconds)
        {
            context.Info($"warning: topic {topic} keeps records for {HumanSize.Duration(TimeSpan.FromMilliseconds(retentionMs))}, "
                + $"so it can delete these before they are due; prevent that with: logbroker topic alter {topic} --set {Key}={Wait}");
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
