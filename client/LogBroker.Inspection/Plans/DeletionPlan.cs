using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Describes what is lost with a topic or a queue.</summary>
internal static class DeletionPlan
{
    private const int ParallelQueues = 16;

    public static string ContentsOf(SurveyedTopic surveyed)
    {
        TopicDescription topic = surveyed.Topic;
        PartitionDescription[] online = [.. topic.Partitions.Where(surveyed.HasFigures)];
        long archived = online.Sum(p => p.ArchivedBytes);
        int offline = topic.Partitions.Count - online.Length;
        string partitions = $"topic {topic.Name}: {HumanSize.Counted(topic.Partitions.Count, "partition")}";
        if (online.Length == 0)
        {
            return $"{partitions}, offline, with an unknown number of records";
        }

        return $"{partitions}, {HumanSize.Counted(online.Sum(p => p.Records), "record")}, {HumanSize.Bytes(online.Sum(p => p.SizeBytes))}"
            + (archived > 0 ? $", and {HumanSize.Bytes(archived)} in the archive" : "")
            + (offline > 0 ? $", and an unknown number of records in {HumanSize.Counted(offline, "offline partition")}" : "");
    }

    /// <summary>Names the queues that lose jobs or dead letters with these topics, and the nodes that are down.</summary>
    public static async Task<List<string>> WarningsAsync(
        LogBrokerClient client, IReadOnlyList<TopicDescription> topics, CancellationToken ct)
    {
        if (topics.Count == 0)
        {
            return [];
        }

        var lookups = new PlanLookups(client, ct);
        Task<NodeConditions> nodes = NodeConditions.FetchAsync(lookups);
        List<string> ofQueues = await OfQueuesAsync(lookups, topics);
        return [.. ofQueues, .. (await nodes).OfDeletion([.. topics.SelectMany(topic => topic.Partitions)])];
    }

    /// <summary>Lets the broker check a queue's deletion, and describes what is deleted with it.</summary>
    public static async Task<string> OfQueueAsync(LogBrokerClient client, string name, CancellationToken ct)
    {
        await client.Queues.DeleteAsync(name, validateOnly: true, ct);
        Lookup<QueueDescription> found = await new PlanLookups(client, ct).RunAsync(limit => client.Queues.DescribeAsync(name, limit));
        if (found.Value is not { } queue)
        {
            return $"queue {name}: an unknown number of unfinished records ({found.Failure})";
        }

        string left = HumanSize.Counted(queue.Total.Unfinished, "unfinished record");
        string workers = HumanSize.Counted(queue.Workers.Count, "worker");
        return $"queue {name}: {(queue.IsComplete ? "" : "at least ")}{left}, {workers}";
    }

    private static async Task<List<string>> OfQueuesAsync(PlanLookups lookups, IReadOnlyList<TopicDescription> topics)
    {
        Lookup<QueueDefinition[]> found = await lookups.QueuesAsync();
        if (found.Value is not { } queues)
        {
            return [$"which queues are affected is unknown: {found.Failure}"];
        }

        List<string> warnings = [];
        foreach (string topic in topics.Select(topic => topic.Name))
        {
            foreach (QueueDefinition[] readers in queues.Where(queue => queue.Topics.Contains(topic)).Chunk(ParallelQueues))
            {
                warnings.AddRange(await Task.WhenAll(readers.Select(queue => LostJobsAsync(lookups, queue.Name, topic))));
            }

            warnings.AddRange(queues.Where(queue => queue.DeadLetterTopic == topic)
                .Select(queue => $"queue {queue.Name} keeps its dead letters in topic {topic}, and loses them"));
        }

        return warnings;
    }

    /// <summary>Counts the jobs that a queue loses with one of its topics.</summary>
    public static async Task<string> LostJobsAsync(PlanLookups lookups, string queue, string topic)
    {
        Lookup<QueueDescription> found = await lookups.RunAsync(ct => lookups.Client.Queues.DescribeAsync(queue, ct));
        QueuePartitionDescription[] partitions = [.. found.Value?.Partitions.Where(partition => partition.Topic == topic) ?? []];
        string jobs = partitions.Length > 0 && Array.TrueForAll(partitions, partition => partition.Counts is not null)
            ? HumanSize.Counted(partitions.Sum(partition => partition.Counts?.Unfinished ?? 0), "unfinished job")
            : "an unknown number of unfinished jobs";
        return $"queue {queue} reads topic {topic}, and loses {jobs}";
    }
}
