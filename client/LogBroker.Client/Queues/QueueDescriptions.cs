using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The topics and settings of a queue.</summary>
/// <param name="Name">Its name, which Kafka's clients use as the id of a share group.</param>
/// <param name="Topics">The topics that it reads.</param>
/// <param name="Settings">All settings, with their effective values.</param>
public sealed record QueueDefinition(string Name, IReadOnlyList<string> Topics, IReadOnlyList<QueueSetting> Settings)
{
    /// <summary>The dead-letter topic; null if dead records are dropped, or if the caller may not describe it.</summary>
    public string? DeadLetterTopic => ValueOf(QueueSetting.DeadLetterTopic) is { Length: > 0 } topic ? topic : null;

    /// <summary>The query that a record must match to be delivered; null for none.</summary>
    public string? Filter => ValueOf(QueueSetting.Filter)?.Trim() is { Length: > 0 } filter ? filter : null;

    /// <summary>The effective value of a setting; null for an unknown key.</summary>
    public string? ValueOf(string key) => Settings.FirstOrDefault(setting => setting.Key == key)?.Value;

    internal void RequireTopic(string topic)
    {
        if (!Topics.Contains(topic))
        {
            throw new LogBrokerException(
                ErrorCode.UnknownQueue,
                $"queue {ShownValue.Of(Name)} does not read topic {ShownValue.Of(topic)}; it reads: {string.Join(", ", Topics)}");
        }
    }
}

/// <summary>One setting of a queue. The constants are the most used keys; docs/guides/queues.md lists all.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The effective value.</param>
/// <param name="IsDefault">False if the queue stores a value of its own.</param>
public sealed record QueueSetting(string Key, string Value, bool IsDefault)
{
    /// <summary>Deliveries after which a failing record is dead-lettered; -1 for no limit.</summary>
    public const string Attempts = "share.delivery.count.limit";

    /// <summary>The duration of a lock.</summary>
    public const string LockMs = "share.record.lock.duration.ms";

    /// <summary><c>key</c>, <c>partition</c> or <c>none</c>.</summary>
    public const string Order = "queue.order";

    /// <summary>The query that a record must match to be delivered; empty for none.</summary>
    public const string Filter = "queue.filter";

    /// <summary>The delay before the second attempt. It doubles with each further one.</summary>
    public const string BackoffMs = "queue.backoff.ms";

    /// <summary>The limit of that doubling.</summary>
    public const string BackoffMaxMs = "queue.backoff.max.ms";

    /// <summary><c>true</c> obeys <see cref="ProducerRecord.ExpiresAt"/>.</summary>
    public const string Expiry = NewQueueSettings.ExpiryKey;

    /// <summary>The time after which a job expires, counted from when it is due; -1 for none.</summary>
    public const string TtlMs = NewQueueSettings.TtlKey;

    /// <summary>The dead-letter topic; empty to drop dead records.</summary>
    public const string DeadLetterTopic = "errors.deadletterqueue.topic.name";
}

/// <summary>A snapshot of a queue.</summary>
/// <param name="Definition">Its topics and settings.</param>
/// <param name="Partitions">In order of topic and partition.</param>
/// <param name="Workers">The connected workers.</param>
public sealed record QueueDescription(
    QueueDefinition Definition, IReadOnlyList<QueuePartitionDescription> Partitions, IReadOnlyList<QueueWorkerDescription> Workers)
{
    /// <summary>The queue's name.</summary>
    public string Name => Definition.Name;

    /// <summary>True if every partition has reported its counts.</summary>
    public bool IsComplete => Partitions.All(static p => p.Counts is not null);

    /// <summary>The sums over the partitions that have reported their counts, and the highest ages.</summary>
    public QueueRecordCounts Total =>
        Partitions.Aggregate(new QueueRecordCounts(), static (sum, p) => p.Counts is null ? sum : sum.Plus(p.Counts));
}

/// <summary>The state of one partition in a queue.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="LeaderNodeId">The node that leads it; 0 for none.</param>
/// <param name="BlockedBy">Why nothing is delivered.</param>
/// <param name="Detail">That reason and the way out, in one sentence; empty without one.</param>
/// <param name="Start">The lowest unfinished offset.</param>
/// <param name="Cursor">The first offset that the queue has not examined. It advances only while a worker wants records.</param>
/// <param name="End">The high watermark.</param>
/// <param name="Counts">Null if the leader is unreachable or has not loaded the state. The three offsets are then -1.</param>
public sealed record QueuePartitionDescription(
    string Topic, int Partition, int LeaderNodeId, QueueBlockReason BlockedBy, string Detail, long Start, long Cursor, long End,
    QueueRecordCounts? Counts);

/// <summary>A connected worker.</summary>
/// <param name="Id">The id that owns its locks.</param>
/// <param name="Protocol"><c>grpc</c> or <c>kafka</c>.</param>
/// <param name="ClientId">Its client id.</param>
/// <param name="Host">Its address.</param>
/// <param name="Held">The number of records that it holds.</param>
public sealed record QueueWorkerDescription(string Id, string Protocol, string ClientId, string Host, int Held);

/// <summary>The records of a queue by state. Totals count from the last reset.</summary>
public sealed record QueueRecordCounts
{
    /// <summary>Records that a worker could get now, and all that the queue has not examined yet.</summary>
    public long Ready { get; init; }

    /// <summary>The part of <see cref="Ready"/> that the queue's filter has not examined yet, and may drop; 0 without a filter.</summary>
    public long Unexamined { get; init; }

    /// <summary>Records that are locked by a worker.</summary>
    public long Held { get; init; }

    /// <summary>Records that are scheduled for later, or in backoff.</summary>
    public long Waiting { get; init; }

    /// <summary>Records that follow an unfinished record of their key.</summary>
    public long BlockedByKey { get; init; }

    /// <summary>Dead records whose dead letter is not written yet.</summary>
    public long DeadLettering { get; init; }

    /// <summary>All records in the five states above.</summary>
    public long Unfinished => Ready + Held + Waiting + BlockedByKey + DeadLettering;

    /// <summary>Total of accepted records.</summary>
    public long Accepted { get; init; }

    /// <summary>Total of records that were rejected, ran out of attempts or expired. A redrive does not lower it.</summary>
    public long Dead { get; init; }

    /// <summary>Total of cancelled records.</summary>
    public long Cancelled { get; init; }

    /// <summary>
    /// Total of records that retention has deleted from the log before they were finished. Jobs that have passed their
    /// <see cref="ProducerRecord.ExpiresAt"/> count as <see cref="Dead"/>, not here.
    /// </summary>
    public long Expired { get; init; }

    /// <summary>Total of records that were finished without a delivery, because they did not match the filter.</summary>
    public long Filtered { get; init; }

    /// <summary>Total of records that became dead letters because of an unreadable <c>deliver-at</c> header.</summary>
    public long InvalidSchedules { get; init; }

    /// <summary>How long the next ready record has been due; zero without one.</summary>
    public TimeSpan OldestReadyAge { get; init; }

    /// <summary>How long ago the oldest unfinished record was appended; zero without one.</summary>
    public TimeSpan OldestUnfinishedAge { get; init; }

    internal QueueRecordCounts Plus(QueueRecordCounts other) => new()
    {
        Ready = Ready + other.Ready,
        Unexamined = Unexamined + other.Unexamined,
        Held = Held + other.Held,
        Waiting = Waiting + other.Waiting,
        BlockedByKey = BlockedByKey + other.BlockedByKey,
        DeadLettering = DeadLettering + other.DeadLettering,
        Accepted = Accepted + other.Accepted,
        Dead = Dead + other.Dead,
        Cancelled = Cancelled + other.Cancelled,
        Expired = Expired + other.Expired,
        Filtered = Filtered + other.Filtered,
        InvalidSchedules = InvalidSchedules + other.InvalidSchedules,
        OldestReadyAge = OldestReadyAge > other.OldestReadyAge ? OldestReadyAge : other.OldestReadyAge,
        OldestUnfinishedAge = OldestUnfinishedAge > other.OldestUnfinishedAge ? OldestUnfinishedAge : other.OldestUnfinishedAge,
    };
}

/// <summary>Why a partition has unfinished records but does not deliver them. The numeric values are those of the gRPC API.</summary>
public enum QueueBlockReason
{
    /// <summary>Nothing blocks it.</summary>
    None = 0,

    /// <summary>No worker is connected.</summary>
    NoWorker = 1,

    /// <summary>Workers hold as many records as the queue allows.</summary>
    LockLimit = 2,

    /// <summary>All due records wait for an earlier record with the same key.</summary>
    Key = 3,

    /// <summary>The state of unfinished records has reached its memory limit.</summary>
    Memory = 4,

    /// <summary>Dead letters cannot be written.</summary>
    DeadLetterTopic = 5,

    /// <summary>The next records follow the start of an open transaction.</summary>
    OpenTransaction = 6,

    /// <summary>The queue's coordinator does not respond.</summary>
    Coordinator = 7,

    /// <summary>The partition has no reachable leader, or its log cannot be read.</summary>
    Leader = 8,
}

/// <summary>An unfinished record of a queue.</summary>
/// <param name="Offset">Its offset.</param>
/// <param name="State">Its state.</param>
/// <param name="Failures">Its failed attempts.</param>
/// <param name="DueAt">When its wait or its lock ends; else null.</param>
/// <param name="WorkerId">Its holder, if that is connected; else empty.</param>
public sealed record QueueEntry(long Offset, QueueRecordState State, int Failures, DateTimeOffset? DueAt, string WorkerId);

/// <summary>The state of an unfinished record. The numeric values are those of the gRPC API.</summary>
public enum QueueRecordState
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>A worker can get it.</summary>
    Ready = 1,

    /// <summary>A worker holds its lock.</summary>
    Held = 2,

    /// <summary>It waits for its <see cref="ProducerRecord.DeliverAt"/> time.</summary>
    Scheduled = 3,

    /// <summary>It waits for its next attempt.</summary>
    BackingOff = 4,

    /// <summary>It waits for an earlier record with the same key.</summary>
    BlockedByKey = 5,

    /// <summary>Its dead letter is not written yet.</summary>
    DeadLettering = 6,

    /// <summary>It was cancelled. Listed only on request.</summary>
    Cancelled = 7,
}

/// <summary>The offset at which a queue restarts in a partition.</summary>
public sealed record QueueStartOffset(string Topic, int Partition, long Offset);
