namespace LogBroker.Protocol;

/// <summary>The settings that an explicitly created queue gets in place of Kafka's defaults.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NewQueueSettings
{
    /// <summary>The key of the random id that the broker gives a new queue. <see cref="For"/> does not have it.</summary>
    public const string IdKey = "queue.id";

    /// <summary>The key that makes a queue obey <see cref="ExpiresAtHeader"/>.</summary>
    public const string ExpiryKey = "queue.expiry";

    /// <summary>The key of the time to live of a queue's records. A new queue has none.</summary>
    public const string TtlKey = "queue.ttl.ms";

    /// <summary>The settings of a queue whose first topic has this name.</summary>
    public static IReadOnlyDictionary<string, string> For(string firstTopic) => new Dictionary<string, string>
    {
        ["share.auto.offset.reset"] = "earliest",
        ["share.isolation.level"] = "read_committed",
        ["share.record.lock.duration.ms"] = "10000",
        ["share.delivery.count.limit"] = "5",
        ["share.partition.max.record.locks"] = "10000",
        ["errors.deadletterqueue.topic.name"] = firstTopic + TopicName.DeadLettersSuffix,
        ["errors.deadletterqueue.copy.record.enable"] = "true",
        ["queue.order"] = "key",
        ["queue.schedule"] = "true",
        [ExpiryKey] = "true",
        ["queue.backoff.ms"] = "1000",
        ["queue.backoff.max.ms"] = "30000",
    };
}
