using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;

namespace LogBroker.Server;

/// <summary>The permissions of queue changes that depend on the queue's present definition.</summary>
internal static class QueuePermissions
{
    /// <summary>
    /// Checks a change that names a dead-letter topic. The broker will copy records there for the caller, who therefore needs Write on
    /// it, Create while it is missing, and Read on the queue's topics. Returns the denial, or null.
    /// </summary>
    public static BrokerError? CheckDeadLetterTopic(this Caller caller, IBroker broker, QueueChange change)
    {
        const string Key = QueueConfigKeys.DeadLetterTopic;
        QueueInfo? queue = broker.Queues.Find(change.Queue);
        string? topic = change.Settings.GetValueOrDefault(Key);
        if (change is { Mode: QueueChangeMode.Create, AddTopics: [var first, ..] })
        {
            topic ??= queue?.Overrides.GetValueOrDefault(Key) ?? QueueConfigKeys.AtCreation(first)[Key];
        }
        else if (!change.Settings.ContainsKey(Key) && change.Settings.ContainsKey("errors.deadletterqueue.copy.record.enable"))
        {
            topic = QueueConfig.Of(queue).DeadLetterTopic;
        }

        return string.IsNullOrEmpty(topic) ? null : caller.CheckTopic(AccessOperation.Write, topic)
            ?? (broker.Topics.Find(topic) is null ? caller.CheckCreateTopic(topic) : null)
            ?? caller.CheckQueueTopics(change.Queue, TopicsOf(queue, broker.Topics).Concat(change.AddTopics));
    }

    /// <summary>The names of the topics that a queue reads.</summary>
    public static IEnumerable<string> TopicsOf(QueueInfo? queue, TopicCatalog catalog) =>
        queue?.Topics.Select(topic => catalog.Find(topic.Id)?.Name).OfType<string>() ?? [];
}
