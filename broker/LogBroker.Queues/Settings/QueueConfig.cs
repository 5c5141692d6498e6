using System.Runtime.CompilerServices;

namespace LogBroker.Queues;

/// <summary>Which records of a partition are delivered one after the other.</summary>
public enum QueueOrder
{
    /// <summary>None.</summary>
    None,

    /// <summary>Those with the same key. Records without a key wait for no other.</summary>
    Key,

    /// <summary>All.</summary>
    Partition,
}

/// <summary>The effective settings of a queue. The defaults are Kafka's. Immutable.</summary>
public sealed record QueueConfig
{
    private static readonly ConditionalWeakTable<QueueInfo, QueueConfig> Resolved = [];

    /// <summary>The settings of a queue without overrides.</summary>
    public static QueueConfig Default { get; } = new();

    /// <summary>How far back a newly added topic starts: null at its end, <see cref="TimeSpan.MaxValue"/> at its start.</summary>
    public TimeSpan? StartsAgo { get; init; }

    /// <summary>True to skip aborted transactions and wait for open ones.</summary>
    public bool ReadsCommitted { get; init; }

    /// <summary>The duration of a lock.</summary>
    public int LockMs { get; init; } = 30_000;

    /// <summary>Deliveries after which a failing record is dead-lettered; -1 for no limit.</summary>
    public int AttemptsMax { get; init; } = 5;

    /// <summary>Records of one partition that workers may hold at once.</summary>
    public int LocksMax { get; init; } = 2_000;

    /// <summary>False if Kafka's clients may not renew locks. Their listener checks it.</summary>
    public bool AllowsRenewal { get; init; } = true;

    /// <summary>The session timeout of a share group's members.</summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>The heartbeat interval of a share group's members.</summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>The dead-letter topic; "" to drop dead records.</summary>
    public string DeadLetterTopic { get; init; } = "";

    /// <summary>True if a dead letter has the record's key, value and headers; false if it only says where the record is.</summary>
    public bool CopiesDeadRecords { get; init; }

    /// <summary>The delivery order.</summary>
    public QueueOrder Order { get; init; }

    /// <summary>True to obey the header <c>deliver-at</c>.</summary>
    public bool Schedules { get; init; }

    /// <summary>True to obey the header <c>expires-at</c>.</summary>
    public bool ObeysExpiry { get; init; }

    /// <summary>How long after it is due a record expires; null for no limit.</summary>
    public long? TtlMs { get; init; }

    /// <summary>Tells the queue's dead letters from those of an earlier queue of its name; "" if it has none.</summary>
    public string Id { get; init; } = "";

    /// <summary>The query that a record must match to be delivered, valid and normalized; "" for none.</summary>
    public string Filter { get; init; } = "";

    /// <summary>The delay before the second attempt. It doubles with each further one.</summary>
    public long BackoffMs { get; init; }

    /// <summary>The limit of that doubling.</summary>
    public long BackoffMsMax { get; init; }

    /// <summary>
    /// The settings of a definition, or the defaults without one; cheap. Overrides that this version rejects are ignored.
    /// </summary>
    public static QueueConfig Of(QueueInfo? queue) => queue is null ? Default : Resolved.GetValue(
        queue,
        static q => q.Overrides.Aggregate(Default, static (config, o) => QueueConfigKeys.Find(o.Key)?.Apply(config, o.Value) ?? config));
}
