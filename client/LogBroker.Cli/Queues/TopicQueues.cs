using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Warns of what a change of topics does to the queues that read them. It sees the queues that the caller may describe.</summary>
internal static class TopicQueues
{
    public static async Task WarnOfDeletionAsync(
        CommandContext context, LogBrokerClient client, IEnumerable<string> topics, CancellationToken ct)
    {
        QueueDefinition[] queues = await ListAsync(context, client, ct);
        foreach (string topic in topics)
        {
            foreach (QueueDefinition queue in queues.Where(queue => queue.Topics.Contains(topic)))
            {
                context.Info($"warning: queue {NameOf(queue)} reads topic {topic}, and loses the jobs that it has not finished");
            }

            foreach (QueueDefinition queue in queues.Where(queue => queue.DeadLetterTopic == topic))
            {
                context.Info($"warning: queue {NameOf(queue)} keeps its dead letters in topic {topic}");
            }
        }
    }

    public static async Task WarnOfNewPartitionsAsync(CommandContext context, LogBrokerClient client, string topic, CancellationToken ct)
    {
        foreach (QueueDefinition queue in await ListAsync(context, client, ct))
        {
            if (queue.Topics.Contains(topic) && queue.ValueOf(QueueSetting.Order) is "key" or "partition")
            {
                context.Info($"warning: queue {NameOf(queue)} keeps the order only within a partition, so a key's next job can run before "
                    + "its unfinished ones; to prevent that, first stop the producers and let the queue finish its jobs");
            }
        }
    }

    private static string NameOf(QueueDefinition queue) => OutputText.EscapeControlChars(queue.Name);

    private static async Task<QueueDefinition[]> ListAsync(CommandContext context, LogBrokerClient client, CancellationToken ct)
    {
        try
        {
            return await client.Queues.ListAsync(ct).ToArrayAsync(ct);
        }
        catch (LogBrokerException e)
        {
            context.Info($"warning: cannot tell which queues are affected: {e.Message}");
            return [];
        }
    }
}
