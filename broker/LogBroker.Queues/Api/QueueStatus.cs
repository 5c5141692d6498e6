using LogBroker.Protocol;
using QueueCounts = LogBroker.Protocol.Peer.V1.QueuePeerResponse.Types.Counts;

namespace LogBroker.Queues;

/// <summary>A queue with the counters of its partitions, in order of topic and partition, and its connected workers.</summary>
public sealed record QueueStatus(QueueInfo Queue, IReadOnlyList<QueuePartitionStatus> Partitions, IReadOnlyList<WorkerStatus> Workers);

/// <summary>A connected worker, and the number of records that it holds.</summary>
public sealed record WorkerStatus(WorkerIdentity Worker, int Held);

/// <summary>Why a partition has unfinished records but does not deliver them.</summary>
public enum QueueBlocker
{
    /// <summary>Nothing blocks it.</summary>
    None,

    /// <summary>No worker is connected.</summary>
    NoWorker,

    /// <summary>Workers hold as many records as the queue allows.</summary>
    LockLimit,

    /// <summary>All due records wait for an earlier record with the same key.</summary>
    Key,

    /// <summary>The state of unfinished records has reached its memory limit.</summary>
    Memory,

    /// <summary>Dead letters cannot be written.</summary>
    DeadLetterTopic,

    /// <summary>The next records follow the start of an open transaction.</summary>
    OpenTransaction,

    /// <summary>The queue's coordinator does not respond.</summary>
    Coordinator,

    /// <summary>The partition has no reachable leader, or its log cannot be read.</summary>
    Leader,
}

/// <summary>The state of one partition in a queue.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Leader">Its leader, or none.</param>
/// <param name="Blocker">Why nothing is delivered.</param>
/// <param name="Detail">The blocker and the way out, in one sentence; "" without one.</param>
/// <param name="Counts">Null if the leader could not be asked, or has not loaded the state.</param>
public sealed record QueuePartitionStatus(
    TopicPartition Partition, NodeId Leader, QueueBlocker Blocker, string Detail, QueueCounts? Counts);

/// <summary>The counters of one partition are the message that nodes exchange. <c>queues.proto</c> explains its fields.</summary>
public static class QueueCountSums
{
    extension(QueueCounts counts)
    {
        /// <summary>All unfinished records: Kafka's lag.</summary>
        public long Unfinished => counts.Ready + counts.Held + counts.Waiting + counts.BlockedByKey + counts.DeadLettering;
    }
}

/// <summary>The state of an unfinished record.</summary>
public enum QueueEntryState : byte
{
    /// <summary>A worker can get it.</summary>
    Ready = 1,

    /// <summary>A worker holds its lock.</summary>
    Held = 2,

    /// <summary>It waits for its <c>deliver-at</c> time.</summary>
    Scheduled = 3,

    /// <summary>It waits for its next attempt.</summary>
    BackingOff = 4,

    /// <summary>It waits for an earlier record with the same key.</summary>
    BlockedByKey = 5,

    /// <summary>Its dead letter is not written yet.</summary>
    DeadLettering = 6,

    /// <summary>Only in lists. It is finished, and has no entry.</summary>
    Cancelled = 7,
}

/// <summary>An unfinished record.</summary>
/// <param name="Offset">Its offset.</param>
/// <param name="State">Its state.</param>
/// <param name="Failures">Its failed attempts.</param>
/// <param name="DueMs">When its wait or its lock ends, in Unix milliseconds; else 0.</param>
/// <param name="Worker">The id of its holder, if that is connected; else "".</param>
public readonly record struct QueueEntryInfo(long Offset, QueueEntryState State, int Failures, long DueMs, string Worker);
