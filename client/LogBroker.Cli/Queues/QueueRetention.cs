using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Warns where retention does not wait for queues (Q20 in docs/internals/queues.md).</summary>
internal static class QueueRetention
{
    public const string Key = TopicSettings.QueuesKey;
    public const string Wait = TopicSettings.Wait;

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

    private static IAsyncEnumerable<QueueDefinition> QueuesOf(LogBrokerClient client, string topic, CancellationToken ct) =>
        client.Queues.ListAsync(ct).Where(queue => queue.Topics.Contains(topic));
}
