using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>A worker's session with one node. Thread-safe.</summary>
public interface IQueueWorker
{
    /// <summary>True once it was closed or replaced. Its fetches then end, and further settlements fail with FencedMemberEpoch.</summary>
    bool IsClosed { get; }

    /// <summary>
    /// Applies settlements, and then acquires records; both share one commit. Each partition handles calls in the order in which they
    /// were made, and several may be in flight. The caller limits how many.
    /// </summary>
    /// <param name="settlements">At most one for each partition; may be empty.</param>
    /// <param name="fetch">Null to acquire nothing.</param>
    /// <param name="stopWaiting">Ends the fetch's wait early. The fetch still returns what it has acquired, and never throws.</param>
    WorkerResponse Send(IReadOnlyList<PartitionSettlements> settlements, QueueFetch? fetch, CancellationToken stopWaiting);

    /// <summary>
    /// Ends the session and its waiting fetches. A Kafka worker's records are released; other workers keep their locks. Does nothing if the
    /// session was replaced.
    /// </summary>
    void Close();
}

/// <summary>How a worker is connected.</summary>
public enum WorkerProtocol
{
    /// <summary>A gRPC stream.</summary>
    Stream,

    /// <summary>A single gRPC call.</summary>
    Unary,

    /// <summary>A Kafka share session. Its settlements of one partition are applied all or not at all.</summary>
    Kafka,
}

/// <summary>Identifies a worker. Its locks belong to its id, on every node.</summary>
/// <param name="Queue">The queue.</param>
/// <param name="Id">Chosen by the worker; 1 to 255 characters.</param>
/// <param name="Protocol">How it is connected.</param>
/// <param name="ClientId">For descriptions.</param>
/// <param name="Host">For descriptions.</param>
/// <param name="Sequence">Rises with each session that the worker opens, so that a delayed request cannot replace a newer session.</param>
public sealed record WorkerIdentity(string Queue, string Id, WorkerProtocol Protocol, string ClientId, string Host, long Sequence = 0);

/// <summary>The two results of <see cref="IQueueWorker.Send"/>. Neither task fails.</summary>
/// <param name="Settled">One result for each partition, in order, once it is committed or after five seconds (Timeout).</param>
/// <param name="Fetched">The partitions that have records or an error. The caller disposes each.</param>
public readonly record struct WorkerResponse(Task<Result<SettleOutcome[]>[]> Settled, Task<QueueDelivery[]> Fetched);

/// <summary>A long poll. It ends when it has acquired any record, when a partition has an error, or when its time is up.</summary>
/// <param name="Partitions">Partitions that this node leads; the others return NotLeader.</param>
/// <param name="RecordsMax">The exact limit over all partitions. The broker lowers it to what one worker may hold.</param>
/// <param name="BytesMax">The approximate limit over all partitions; at least one record is returned.</param>
/// <param name="WaitMsMax">How long to wait for a record; with 0 it returns the records that are available now.</param>
public sealed record QueueFetch(IReadOnlyList<TopicPartition> Partitions, int RecordsMax, int BytesMax, int WaitMsMax)
{
    /// <summary>True to end the fetch at a batch's end where it can, even after <see cref="RecordsMax"/> (Kafka's default mode).</summary>
    public bool RoundsUpToBatch { get; init; }

    /// <summary>Gets the stored size of records that the queue's filter has passed over for this fetch. It must not block.</summary>
    public Action<long>? OnFiltered { get; init; }
}

/// <summary>Offsets that a worker has acquired, both ends included. Each is a record. The first attempt is 1.</summary>
public readonly record struct AcquiredRange(long First, long Last, int Attempt);

/// <summary>The records that a fetch acquired in one partition, or that partition's error.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Error">Null, or for example NotLeader, or UnknownQueue if this node does not know that the queue reads the topic.</param>
/// <param name="Ranges">In ascending order.</param>
/// <param name="Batches">Whole, non-empty batches with the acquired records. They may contain others, which the worker skips.</param>
public sealed record QueueDelivery(TopicPartition Partition, BrokerError? Error, AcquiredRange[] Ranges, LogSlice Batches) : IDisposable
{
    /// <summary>Changes when the partition is reset. Settlements repeat it.</summary>
    public long Generation { get; init; }

    /// <summary>The duration of the locks, which began just before this delivery.</summary>
    public int LockMs { get; init; }

    /// <summary>Empty if no record expires. Else for each record the time from this delivery to its expiry; 0 for never.</summary>
    public long[] ExpiresInMs { get; init; } = [];

    public void Dispose() => Batches.Dispose();
}
