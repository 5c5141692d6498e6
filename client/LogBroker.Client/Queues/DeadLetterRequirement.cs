using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Keeps LogBroker's own workers from a queue that would drop their failed jobs although its owner has not asked for that. A queue that a
/// Kafka client has created is such a one.
/// </summary>
internal static class DeadLetterRequirement
{
    private const string CopiesRecordsKey = "errors.deadletterqueue.copy.record.enable";

    /// <summary>An empty value asks to drop dead records. A setting that is hidden from the caller counts as set.</summary>
    /// <param name="queue">The queue.</param>
    /// <param name="suggestedTopic">The dead-letter topic for the message; null for that of a new queue.</param>
    /// <exception cref="LogBrokerException">The queue's dead-letter topic is unset.</exception>
    public static void Check(QueueDefinition queue, string? suggestedTopic = null)
    {
        if (!IsUnset(queue, QueueSetting.DeadLetterTopic))
        {
            return;
        }

        suggestedTopic ??= NewQueueSettings.For(queue.Topics is [var first, ..] ? first : "TOPIC")[QueueSetting.DeadLetterTopic];
        bool needsNoQuotes = TopicName.Check(queue.Name) is null;
        string alter = $"logbroker queue alter {(needsNoQuotes ? queue.Name : "QUEUE")} --dead-letter-topic";

        // Without the copy, a dead letter is of no use once retention has deleted its record.
        string copying = IsUnset(queue, CopiesRecordsKey) ? $" --set {CopiesRecordsKey}=true" : "";
        throw new LogBrokerException(
            ErrorCode.InvalidConfig,
            $"queue {ShownValue.Of(queue.Name)} has no dead-letter topic, so it would drop a job that keeps failing. Set one with: "
                + $"{alter} {suggestedTopic}{copying} (or allow dropping with --dead-letter-topic '')");
    }

    private static bool IsUnset(QueueDefinition queue, string key) => queue.Settings.Any(s => s.Key == key && s.IsDefault);
}
