using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>Says whether a change may or must create its queue.</summary>
public enum QueueChangeMode
{
    /// <summary>Fails with QueueAlreadyExists if the queue exists. Unset settings get <see cref="NewQueueSettings.For"/>.</summary>
    Create,

    /// <summary>Fails with UnknownQueue if the queue does not exist.</summary>
    Update,

    /// <summary>Creates a missing queue with Kafka's defaults, as the first member of a share group does.</summary>
    CreateOrUpdate,

    /// <summary>Stores settings, whether or not the queue exists, and does not create it.</summary>
    Configure,
}

/// <summary>A change of a queue's definition. It takes effect as a whole or not at all.</summary>
public sealed record QueueChange(string Queue, QueueChangeMode Mode)
{
    /// <summary>Topics to read from now on, starting where <c>share.auto.offset.reset</c> says. They must exist.</summary>
    public IReadOnlyList<string> AddTopics { get; init; } = [];

    /// <summary>Topics to stop reading. Their state is forgotten.</summary>
    public IReadOnlyList<string> RemoveTopics { get; init; } = [];

    /// <summary>Settings to change; null restores the default.</summary>
    public IReadOnlyDictionary<string, string?> Settings { get; init; } = new Dictionary<string, string?>();

    /// <summary>Partitions to reset, of topics that the queue reads or that this change adds.</summary>
    public IReadOnlyList<QueueReset> Resets { get; init; } = [];

    /// <summary>True to return the resulting definition without storing it.</summary>
    public bool ValidateOnly { get; init; }

    /// <summary>
    /// Checks the permissions that depend on the present definition, and returns the denial or null. The change is stored only if that
    /// definition is still the present one.
    /// </summary>
    public Func<QueueInfo, BrokerError?>? Authorize { get; init; }
}

/// <summary>Restarts a partition at a position, forgetting its locks and attempts. An offset outside the log is OffsetOutOfRange.</summary>
public readonly record struct QueueReset(TopicPartition Partition, LogQueryKind Kind, long Value);
