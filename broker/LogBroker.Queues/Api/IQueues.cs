using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>
/// The work queues of a cluster, for all listeners. A worker gets records only from the partitions that this node leads. Every other call
/// works on any node, which forwards it to the controller or to the partitions' leaders. The caller checks permissions. Thread-safe.
/// </summary>
public interface IQueues
{
    /// <summary>All definitions in this node's metadata, in order of name, including those that only hold settings.</summary>
    IEnumerable<QueueInfo> All { get; }

    /// <summary>Looks up a definition in this node's metadata; cheap. Check <see cref="QueueInfo.Exists"/>.</summary>
    QueueInfo? Find(string queue);

    /// <summary>
    /// Creates or changes a queue, and creates a dead-letter topic that the change names if it is missing. When it returns, the change is
    /// committed and <see cref="Find"/> shows it. A change without effect writes nothing.
    /// </summary>
    ValueTask<Result<QueueInfo>> Change(QueueChange change, CancellationToken cancellation);

    /// <summary>Deletes a queue and its state, but no topic. Its workers get UnknownQueue.</summary>
    ValueTask<BrokerError?> Delete(string queue, bool keepsSettings, CancellationToken cancellation);

    /// <summary>Collects the counters of queues from the leaders of their partitions. Unknown queues are left out.</summary>
    ValueTask<IReadOnlyList<QueueStatus>> Describe(IReadOnlyList<string> queues, CancellationToken cancellation);

    /// <summary>
    /// Lists up to 10,000 unfinished records before a partition's cursor, in order of offset, without acquiring them. Cancelled records
    /// are listed from the lowest unfinished offset on.
    /// </summary>
    ValueTask<Result<QueueEntryInfo[]>> ListEntries(
        string queue, TopicPartition partition, long from, int entriesMax, bool withCancelled, CancellationToken cancellation);

    /// <summary>Makes up to 10,000 finished records ready again, in this queue only. Returns one outcome for each offset.</summary>
    ValueTask<Result<RedriveOutcome[]>> Redrive(
        string queue, TopicPartition partition, IReadOnlyList<long> offsets, CancellationToken cancellation);

    /// <summary>Finishes up to 10,000 records without a delivery. Returns one outcome for each offset. Safe to repeat.</summary>
    ValueTask<Result<CancelOutcome[]>> Cancel(
        string queue, TopicPartition partition, IReadOnlyList<long> offsets, CancellationToken cancellation);

    /// <summary>Returns the part of a partition's state that begins at an offset. The first begins at 0.</summary>
    ValueTask<Result<QueueStatePart>> Export(string queue, TopicPartition partition, long from, CancellationToken cancellation);

    /// <summary>
    /// Takes the next part of another cluster's state, for a mirror topic at whose end the queue stands. All take effect with the last.
    /// </summary>
    ValueTask<BrokerError?> Import(string queue, TopicPartition partition, QueueStatePart part, CancellationToken cancellation);

    /// <summary>
    /// Registers a worker on this node; cheap. Unless it is unary, it replaces an open worker with the same queue, id and protocol, whose
    /// locks it keeps. Fails with FencedMemberEpoch if that worker has a higher sequence number. The queue need not be known here yet.
    /// </summary>
    Result<IQueueWorker> OpenWorker(WorkerIdentity worker);

    /// <summary>Supplies the code that evaluates filters. Until this call, queues with a filter do not move their cursors.</summary>
    void UseFilters(Func<SearchExpression, IScanFilter> open);

    /// <summary>Moves the clock for schedules, backoff and expiry forward, on this node only. For a broker inside a test.</summary>
    void AdvanceClock(TimeSpan by);
}

/// <summary>The result of redriving one record.</summary>
public enum RedriveOutcome
{
    /// <summary>It is ready again, with no failed attempts.</summary>
    Redriven,

    /// <summary>The queue has not finished it, or it is cancelled, so nothing changed.</summary>
    NotFinished,

    /// <summary>It is not in the log, because retention or compaction has removed it.</summary>
    Gone,
}

/// <summary>The result of cancelling one record.</summary>
public enum CancelOutcome
{
    /// <summary>It is cancelled, now or earlier.</summary>
    Cancelled,

    /// <summary>A worker holds it, so nothing changed.</summary>
    Held,

    /// <summary>It was accepted, dead-lettered, filtered out, aborted or deleted.</summary>
    Finished,

    /// <summary>The offset is at or after the end of the partition.</summary>
    NotFound,
}
