using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Warns where retention does not wait for queues (Q20 in docs/internals/queues.md).</summary>
internal static class QueueRetention
{
    public const string Key = TopicSettings.QueuesKey;
    public const string Wait = TopicSettings.Wait;

    /// <summary>Warns if a topic can delete records that a queue has not finished. Says nothing if its settings cannot be read.</summary>
    public static async Task WarnAsync(CommandContext context, LogBrokerClient client, IEnumerable<string> topics, CancellationToken ct)
    {
        foreach (string topic in topics)
        {
            var settings = new TopicSettings((await FindAsync(client, topic, ct))?.Config ?? []);
            if (await FindLossAsync(client, topic, settings, ct) is { } reason)
            {
                context.Info($"warning: the retention of topic {topic} can delete records that a queue has not finished, because "
                    + $"{OutputText.EscapeControlChars(reason)}; prevent that with: logbroker topic alter {topic} --set {Key}={Wait}");
            }

            if (settings.Compacts)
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
            var settings = new TopicSettings((await client.Topics.GetAsync(topic, ct)).Config);
            if (settings.RetentionMs is not { } retentionMs || retentionMs > delay.TotalMilliseconds || settings.ValueOf(Key) == Wait)
            {
                return;
            }

            if (settings.WhyJobsCanExpire(null) is null
                && await QueuesOf(client, topic, ct).AnyAsync(queue => settings.WhyJobsCanExpire(queue) is null, ct))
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

    private static async Task<string?> FindLossAsync(LogBrokerClient client, string topic, TopicSettings settings, CancellationToken ct)
    {
        if (settings.WhyJobsCanBeDeleted(null) is { } reason)
        {
            return reason;
        }

        return settings.RetentionMs is null
            ? null
            : await QueuesOf(client, topic, ct).Select(settings.WhyJobsCanExpire).FirstOrDefaultAsync(why => why is not null, ct);
    }

    private static IAsyncEnumerable<QueueDefinition> QueuesOf(LogBrokerClient client, string topic, CancellationToken ct) =>
        client.Queues.ListAsync(ct).Where(queue => queue.Topics.Contains(topic));
}
