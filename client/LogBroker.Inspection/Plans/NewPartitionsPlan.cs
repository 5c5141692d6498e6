using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Warns of what more partitions do to the queues of a topic, and names the nodes that the new partitions wait for.</summary>
internal static class NewPartitionsPlan
{
    public static async Task<List<string>> WarningsAsync(LogBrokerClient client, string topic, CancellationToken ct)
    {
        var lookups = new PlanLookups(client, ct);
        Task<NodeConditions> nodes = NodeConditions.FetchAsync(lookups);
        Lookup<QueueDefinition[]> queues = await lookups.QueuesAsync();
        IEnumerable<string> ofQueues = queues.Value is null
            ? [$"which queues are affected is unknown: {queues.Failure}"]
            : from queue in queues.Value
              where queue.Topics.Contains(topic) && queue.ValueOf(QueueSetting.Order) is "key" or "partition"
              select $"queue {queue.Name} keeps the order only within a partition, so a key's next job can run before "
                  + "its unfinished ones; to prevent that, first stop the producers and let the queue finish its jobs";
        return [.. ofQueues, .. (await nodes).OfNewPartitions()];
    }
}
