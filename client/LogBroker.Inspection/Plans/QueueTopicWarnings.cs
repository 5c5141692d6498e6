using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Finds the topics that can delete records before a queue has finished them (Q20 in docs/internals/queues.md).</summary>
internal static class QueueTopicWarnings
{
    /// <summary>Says nothing of a topic whose settings the caller may not read.</summary>
    /// <param name="lookups">Describes the topics.</param>
    /// <param name="topics">They exist.</param>
    /// <param name="queue">The queue as it will be.</param>
    public static async Task<List<string>> DescribeAsync(PlanLookups lookups, IEnumerable<string> topics, QueueDefinition queue)
    {
        List<string> warnings = [];
        foreach (string topic in topics)
        {
            Lookup<TopicDescription> found = await lookups.RunAsync(ct => lookups.Client.Topics.GetAsync(topic, ct));
            if (found.Value is not { Config: var config })
            {
                warnings.Add($"whether the retention of topic {topic} waits for the queue is unknown: {found.Failure}");
                continue;
            }

            var settings = new TopicSettings(config);
            if (settings.WhyJobsCanBeDeleted(queue) is { } reason)
            {
                warnings.Add($"the retention of topic {topic} can delete records that a queue has not finished, because {reason}; "
                    + $"prevent that with: logbroker topic alter {topic} --set {TopicSettings.QueuesKey}={TopicSettings.Wait}");
            }

            if (settings.Compacts)
            {
                warnings.Add($"topic {topic} is compacted, so the queue may miss a record whose key is written again");
            }
        }

        return warnings;
    }
}
