using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Warns where retention does not wait for queues (Q20 in docs/internals/queues.md).</summary>
internal static class QueueRetention
{
    public const string Key = "retention.queues";
    public const string Wait = "wait";

    private const string TimeKey = "retention.ms";

    /// <summary>Warns if a topic can delete records that a queue has not finished. Says nothing if its settings cannot be read.</summary>
    public static async Task WarnAsync(CommandContext context, LogBrokerClient client, IEnumerable<string> topics, CancellationToken ct)
    {
        foreach (string topic in topics)
        {
            IReadOnlyList<TopicConfigEntry> config = (await FindAsync(client, topic, ct))?.Config ?? [];
            if (await FindLossAsync(client, topic, config, ct) is { } reason)
            {
                context.Info($"warning: the retention of topic {topic} can delete records that a queue has not finished, because "
                    + $"{reason}; prevent that with: logbroker topic alter {topic} --set {Key}={Wait}");
            }

            if (HasPolicy(config, "compact"))
            {
                context.Info($"warning: topic {topic} is compacted, so the queue may miss a record whose key is written again");
            }
        }
    }

    /// <summary>Warns if a topic can delete a record before it is due. Says nothing if its settings cannot be read.</summary>
    public static async Task WarnOfDelayAsync(CommandContext context, string topic, TimeSpan delay, CancellationToken ct)
    {
        try
        {
            await using LogBrokerClient client = context.CreateQuickClient();
            IReadOnlyList<TopicConfigEntry> config = (await client.Topics.GetAsync(topic, ct)).Config;
            if (!MayDeleteJobs(config) || LimitOf(config, TimeKey) is not { } retentionMs || retentionMs > delay.TotalMilliseconds)
            {
                return;
            }

            if (WhyTimeLimitDoesNotWait(config) is null && await QueuesOf(client, topic, ct).AnyAsync(HasDeadLetterTopic, ct))
            {
                return;
            }

            context.Info($"warning: topic {topic} keeps records for {HumanSize.Duration(TimeSpan.FromMilliseconds(retentionMs))}, "
                + $"so it can delete these before they are due; prevent that with: logbroker topic alter {topic} --set {Key}={Wait}");
        }
        catch (LogBrokerException)
        {
            // Producing reports what is wrong.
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

    private static async Task<string?> FindLossAsync(
        LogBrokerClient client, string topic, IReadOnlyList<TopicConfigEntry> config, CancellationToken ct)
    {
        if (!MayDeleteJobs(config))
        {
            return null;
        }

        if (LimitOf(config, "retention.bytes") is not null)
        {
            return "it has a size limit";
        }

        if (LimitOf(config, TimeKey) is null)
        {
            return null;
        }

        if (WhyTimeLimitDoesNotWait(config) is { } reason)
        {
            return reason;
        }

        QueueDefinition? dropping = await QueuesOf(client, topic, ct).FirstOrDefaultAsync(queue => !HasDeadLetterTopic(queue), ct);
        return dropping is null ? null : $"queue {OutputText.EscapeControlChars(dropping.Name)} has no dead-letter topic";
    }

    private static string? WhyTimeLimitDoesNotWait(IReadOnlyList<TopicConfigEntry> config)
    {
        if (ValueOf(config, Key) == "ignore")
        {
            return $"it has {Key}=ignore";
        }

        bool isOwn = config.Any(entry => entry is { Key: TimeKey, Origin: ConfigOrigin.Topic });
        return isOwn && ValueOf(config, "retention.ms.inherited") != "true" ? "it has a time limit of its own" : null;
    }

    private static IAsyncEnumerable<QueueDefinition> QueuesOf(LogBrokerClient client, string topic, CancellationToken ct) =>
        client.Queues.ListAsync(ct).Where(queue => queue.Topics.Contains(topic));

    /// <summary>The setting is missing if the caller may not describe that topic.</summary>
    private static bool HasDeadLetterTopic(QueueDefinition queue) => queue.ValueOf(QueueSetting.DeadLetterTopic) != "";

    /// <summary>A caller who may not describe the topic's configuration gets only its policy, so no limit is found.</summary>
    private static bool MayDeleteJobs(IReadOnlyList<TopicConfigEntry> config) =>
        HasPolicy(config, "delete") && ValueOf(config, Key) != Wait;

    private static bool HasPolicy(IReadOnlyList<TopicConfigEntry> config, string policy) =>
        ValueOf(config, "cleanup.policy")?.Contains(policy, StringComparison.Ordinal) == true;

    private static long? LimitOf(IReadOnlyList<TopicConfigEntry> config, string key) =>
        long.TryParse(ValueOf(config, key), CultureInfo.InvariantCulture, out long limit) && limit >= 0 ? limit : null;

    private static string? ValueOf(IReadOnlyList<TopicConfigEntry> config, string key) =>
        config.FirstOrDefault(entry => entry.Key == key)?.Value;
}
