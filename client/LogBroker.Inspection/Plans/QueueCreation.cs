using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>The result of a queue's creation, or its plan.</summary>
/// <param name="Queue">In a plan with new topics, it has only the settings that were given.</param>
/// <param name="NewTopics">The topics that were missing.</param>
/// <param name="Warnings">How the other topics can delete unfinished jobs.</param>
internal sealed record CreatedQueue(QueueDefinition Queue, IReadOnlyList<TopicDescription> NewTopics, IReadOnlyList<string> Warnings);

/// <summary>Creates a queue and its missing topics, whose retention waits for it.</summary>
/// <param name="Name">The queue.</param>
/// <param name="Topics">The topics that it reads.</param>
/// <param name="Settings">Those that differ from a new queue's.</param>
/// <param name="Partitions">The partitions of a topic that is created; 0 for the cluster's default.</param>
internal sealed record QueueCreation(string Name, string[] Topics, Dictionary<string, string> Settings, int Partitions)
{
    public async Task<CreatedQueue> RunAsync(LogBrokerClient client, bool validateOnly, CancellationToken ct)
    {
        List<TopicDescription> missing = [];
        QueueDefinition queue;
        try
        {
            queue = await client.Queues.CreateAsync(Name, Topics, Settings, validateOnly, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            // The broker looks for the topics last, so the rest of the request is valid.
            missing = await PlanMissingTopicsAsync(client, ct);
            queue = validateOnly
                ? new QueueDefinition(Name, Topics, [.. Settings.Select(s => new QueueSetting(s.Key, s.Value, IsDefault: false))])
                : await CreateWithTopicsAsync(client, missing, ct);
        }

        IEnumerable<string> existing = Topics.Except(missing.Select(topic => topic.Name));
        return new CreatedQueue(queue, missing, await QueueTopicWarnings.DescribeAsync(new PlanLookups(client, ct), existing, queue));
    }

    private static async Task<bool> ExistsAsync(LogBrokerClient client, string topic, CancellationToken ct)
    {
        try
        {
            await client.Topics.GetAsync(topic, ct);
            return true;
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            return false;
        }
    }

    private async Task<List<TopicDescription>> PlanMissingTopicsAsync(LogBrokerClient client, CancellationToken ct)
    {
        List<TopicDescription> planned = [];
        foreach (string topic in Topics)
        {
            try
            {
                if (!await ExistsAsync(client, topic, ct))
                {
                    planned.Add(await client.Topics.CreateAsync(topic, Configure, validateOnly: true, ct));
                }
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.TopicAlreadyExists)
            {
                // Another run of the same script was faster.
            }
        }

        return planned;
    }

    private async Task<QueueDefinition> CreateWithTopicsAsync(LogBrokerClient client, List<TopicDescription> missing, CancellationToken ct)
    {
        foreach (TopicDescription topic in missing)
        {
            await client.Topics.EnsureAsync(topic.Name, Configure, ct);
        }

        return await client.Queues.CreateAsync(Name, Topics, Settings, validateOnly: false, ct);
    }

    private void Configure(TopicSpec spec)
    {
        spec.Partitions = Partitions;
        spec.Config[TopicSettings.QueuesKey] = TopicSettings.Wait;
    }
}
