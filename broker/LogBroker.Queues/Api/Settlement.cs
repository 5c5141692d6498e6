using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>What a worker does with a record that it holds.</summary>
public enum SettleAction
{
    /// <summary>Finishes the record.</summary>
    Accept,

    /// <summary>Counts a failed attempt. The record is retried after a delay, or dead-lettered if that was its last attempt.</summary>
    Release,

    /// <summary>Dead-letters the record.</summary>
    Reject,

    /// <summary>Returns a record that the worker has not started. No attempt is counted.</summary>
    GiveBack,

    /// <summary>Restarts the lock.</summary>
    Renew,
}

/// <summary>The result of a settlement. A range reports the last of these that applies to any of its offsets.</summary>
public enum SettleOutcome
{
    /// <summary>Applied and committed.</summary>
    Done,

    /// <summary>The record was finished before, for example by an earlier copy of this settlement.</summary>
    AlreadyFinished,

    /// <summary>The worker does not hold the record: its lock expired, or the partition was reset.</summary>
    LockLost,

    /// <summary>The queue has not reached this offset yet.</summary>
    NeverDelivered,
}

/// <summary>
/// Why a worker failed on a record, for its dead letter. The broker truncates the texts to 200, 1,000 and 8,000 characters.
/// </summary>
public sealed record FailureReason(string ErrorType, string Reason, string Details);

/// <summary>Settles a range of offsets, both ends included.</summary>
/// <param name="First">The first offset.</param>
/// <param name="Last">The last offset.</param>
/// <param name="Action">What to do.</param>
/// <param name="Attempt">The attempt that was delivered; 0 for any, because Kafka's protocol does not carry it.</param>
public readonly record struct Settlement(long First, long Last, SettleAction Action, int Attempt = 0)
{
    /// <summary>For a release: the delay before the next attempt, or null for the queue's backoff.</summary>
    public long? DelayMs { get; init; }

    /// <summary>For a release or a rejection.</summary>
    public FailureReason? Failure { get; init; }
}

/// <summary>A worker's settlements in one partition. Ranges that do not ascend, or that overlap, are InvalidArgument.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Generation">From the delivery; null for any.</param>
/// <param name="Ranges">The settlements.</param>
public sealed record PartitionSettlements(TopicPartition Partition, long? Generation, IReadOnlyList<Settlement> Ranges)
{
    /// <summary>
    /// True to give back every other record that the worker holds here. A worker that reconnects renews what it has and sets this,
    /// which frees the records of deliveries that never reached it.
    /// </summary>
    public bool GivesBackOthers { get; init; }
}
