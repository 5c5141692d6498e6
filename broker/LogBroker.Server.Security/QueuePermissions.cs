using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;

namespace LogBroker.Server.Security;

/// <summary>The permissions of queue changes that depend on the queue's present definition.</summary>
public static class QueuePermissions
{
    /// <summary>Makes a change fail unless the caller may filter the queue's records, and have dead ones copied.</summary>
    internal static QueueChange WithPermissionsOf(this QueueChange change, Caller caller, IBroker broker) =>
        change with { Authorize = queue => Check(caller, broker.Topics, queue, change) };

    /// <summary>False if the queue has a dead-letter topic that the caller may not describe.</summary>
    public static bool SeesDeadLetterTopic(this Caller caller, QueueInfo? queue)
    {
        string topic = QueueConfig.Of(queue).DeadLetterTopic;
        return topic.Length == 0 || caller.MayDescribeTopic(topic);
    }

    /// <summary>All keys of settings, except one that would name a hidden topic.</summary>
    public static IEnumerable<QueueConfigKey> VisibleSettings(this Caller caller, QueueInfo? queue) =>
        QueueConfigKeys.All.Where(key => key.Name != QueueConfigKeys.DeadLetterTopic || caller.SeesDeadLetterTopic(queue));

    /// <summary>The names of the topics that a queue reads.</summary>
    public static IEnumerable<string> TopicsOf(QueueInfo? queue, TopicCatalog catalog) =>
        queue?.Topics.Select(topic => catalog.Find(topic.Id)?.Name).OfType<string>() ?? [];

    /// <summary>The counts of a queue reveal what matches its filter, so a caller who sets one needs Read on its topics.</summary>
    private static BrokerError? Check(Caller caller, TopicCatalog topics, QueueInfo queue, QueueChange change)
    {
        bool setsFilter = change.Settings.GetValueOrDefault(QueueConfigKeys.Filter) is { Length: > 0 };
        return CheckDeadLetterTopic(caller, topics, queue, change)
            ?? (setsFilter ? caller.CheckQueueTopics(change.Queue, TopicsOf(queue, topics)) : null);
    }

    /// <summary>
    /// Checks a change after which the broker copies further records to a dead-letter topic. A caller who chooses that topic needs Write
    /// on it, Create while it is missing, and Read on the queue's topics. A caller who adds a topic needs Write on it. Returns the
    /// denial, or null.
    /// </summary>
    private static BrokerError? CheckDeadLetterTopic(Caller caller, TopicCatalog topics, QueueInfo queue, QueueChange change)
    {
        string target = DeadLetterTopicAfter(queue, change);
        if (target.Length == 0)
        {
            return null;
        }

        string[] present = [.. TopicsOf(queue, topics)];
        bool namesTarget = change.Settings.ContainsKey(QueueConfigKeys.DeadLetterTopic);
        bool choosesTarget = namesTarget || change.Mode == QueueChangeMode.Create
            || change.Settings.ContainsKey("errors.deadletterqueue.copy.record.enable");
        if (choosesTarget)
        {
            bool isStored = !namesTarget && target == QueueConfig.Of(queue).DeadLetterTopic; // its name may be hidden from the caller
            return (isStored ? caller.CheckWriteDeadLetters(change.Queue, target) : caller.CheckTopic(AccessOperation.Write, target))
                ?? (topics.Find(target) is null ? caller.CheckCreateTopic(target) : null)
                ?? caller.CheckQueueTopics(change.Queue, present.Concat(change.AddTopics));
        }

        return change.AddTopics.Except(present).Any() ? caller.CheckWriteDeadLetters(change.Queue, target) : null;
    }

    private static string DeadLetterTopicAfter(QueueInfo queue, QueueChange change)
    {
        const string Key = QueueConfigKeys.DeadLetterTopic;
        string? topic = change.Settings.TryGetValue(Key, out string? set) ? set : queue.Overrides.GetValueOrDefault(Key);
        if (change is { Mode: QueueChangeMode.Create, AddTopics: [var first, ..] })
        {
            topic ??= NewQueueSettings.For(first)[Key];
        }

        return topic?.Trim() ?? "";
    }
}
