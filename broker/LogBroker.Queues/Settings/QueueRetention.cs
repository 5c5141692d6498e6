using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>Decides what a topic's retention keeps for queues (Q20 in docs/internals/queues.md). Pure.</summary>
internal static class QueueRetention
{
    /// <summary>True if retention.ms was set for this topic, and is not the default of this or an earlier cluster.</summary>
    public static bool HasOwnTimeLimit(TopicInfo topic) =>
        topic.Overrides.ContainsKey(TopicConfigKeys.RetentionMs) && !topic.Config.IsRetentionMsInherited;

    /// <summary>False if the topic's retention waits for no queue, whatever its settings are.</summary>
    public static bool MayWait(TopicInfo topic) => topic.Config.RetentionForQueues switch
    {
        RetentionForQueues.Wait => true,
        RetentionForQueues.Auto => topic.Config is { HasDeletePolicy: true, RetentionMs: >= 0 } && !HasOwnTimeLimit(topic),
        _ => false,
    };

    /// <summary>True if the time limit waits for a queue. One without a dead-letter topic needs only Read, and must fill no disk.</summary>
    public static bool WaitsFor(TopicInfo topic, QueueConfig queue) =>
        MayWait(topic) && (topic.Config.RetentionForQueues == RetentionForQueues.Wait || queue.DeadLetterTopic.Length > 0);

    /// <summary>Returns the settings of a topic that has become a queue's dead-letter topic.</summary>
    public static Dictionary<string, string> ForDeadLetters(TopicInfo topic)
    {
        var overrides = new Dictionary<string, string>(topic.Overrides) { [TopicConfigKeys.DeadLetters] = "true" };
        if (!HasOwnTimeLimit(topic))
        {
            overrides[TopicConfigKeys.RetentionMs] = "-1";
            overrides.Remove(TopicConfigKeys.InheritedRetention);
        }

        return overrides;
    }
}
