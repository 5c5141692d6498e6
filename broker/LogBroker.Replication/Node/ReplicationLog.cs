using Microsoft.Extensions.Logging;

namespace LogBroker.Replication;

/// <summary>Log messages about replicas and peers. Operators rely on their event ids.</summary>
internal static partial class ReplicationLog
{
    [LoggerMessage(3015, LogLevel.Information, "Truncating replica {Partition} from {Before} to {After}: it diverges from the leader")]
    public static partial void Truncated(ILogger log, string partition, string before, string after);

    [LoggerMessage(3016, LogLevel.Warning,
        "Resetting replica {Partition} from {Before} to {Start}: the leader has deleted all earlier records")]
    public static partial void Reset(ILogger log, string partition, string before, string start);

    [LoggerMessage(3017, LogLevel.Warning,
        "Partition {Partition} could not append all log entries from node {Leader}: {Reason} "
        + "({Suppressed} more times since this was last logged)")]
    public static partial void EntriesRefused(ILogger log, string partition, int leader, string reason, long suppressed);

    [LoggerMessage(3030, LogLevel.Warning,
        "Partition {Partition} could not be read at {Position} for node {Node}, which is far behind; will retry on its next fetch")]
    public static partial void CatchUpUnreadable(ILogger log, string partition, string position, int node, Exception cause);

    [LoggerMessage(3018, LogLevel.Information, "This node's replica of {Partition} was readmitted and can vote again")]
    public static partial void VotingRightsRegained(ILogger log, string partition);

    [LoggerMessage(3032, LogLevel.Error,
        "Partition {Partition} has records before {Position} that its other replicas lost in a power failure, because its durability is "
        + "memory: reopening the replica to follow the leader's log")]
    public static partial void GivenUp(ILogger log, string partition, string position);

    [LoggerMessage(3048, LogLevel.Warning,
        "Partition {Partition} may come from a stale data directory, and its leader has compacted past offset {End}: copying it again")]
    public static partial void StaleLogDiscarded(ILogger log, string partition, long end);

    [LoggerMessage(3213, LogLevel.Warning,
        "Aborting the transaction of producer id {Producer} in partition {Partition}, from offset {First}: its marker may be among the "
        + "lost records. It may have been committed in other partitions")]
    public static partial void AbortedByRecovery(ILogger log, long producer, string partition, long first);

    [LoggerMessage(3214, LogLevel.Warning,
        "Fencing producer id {Producer}: its transaction is open in partition {Partition} from offset {First}, and that log may have lost "
        + "its end")]
    public static partial void FencedAfterLoss(ILogger log, long producer, string partition, long first);

    [LoggerMessage(3025, LogLevel.Warning, "Node {Node} sent an implausible epoch for partition {Partition}: ignored")]
    public static partial void ImplausibleEpoch(ILogger log, int node, string partition);

    [LoggerMessage(3029, LogLevel.Information,
        "Partition {Partition} is compacted up to offset {Upto}: {Before} bytes reduced to {After}, {Records} records retained")]
    public static partial void Compacted(ILogger log, string partition, long upto, long before, long after, long records);

    [LoggerMessage(3063, LogLevel.Warning,
        "Compaction of partition {Partition} was aborted with nothing changed; retrying in {Seconds} s")]
    public static partial void CompactionAborted(ILogger log, string partition, int seconds);

    [LoggerMessage(3064, LogLevel.Warning,
        "Retention has been waiting since its last check to delete the records of partition {Partition} before offset {Offset}: the newest "
        + "records must be committed and flushed first. Check the partition's replicas and their disks")]
    public static partial void RetentionWaits(ILogger log, string partition, long offset);

    [LoggerMessage(3028, LogLevel.Error,
        "Node {Node} sent a message for partition {Partition} that contradicts this replica's state ({Count} so far): ignored")]
    public static partial void ProtocolViolation(ILogger log, int node, string partition, long count);

    [LoggerMessage(3031, LogLevel.Warning,
        "The clock jumped forward by {Seconds} s, or the node was down for so long: time-based deletion ignores that until the node has "
        + "run for another {HeldSeconds} s")]
    public static partial void ClockJumped(ILogger log, long seconds, long heldSeconds);

    [LoggerMessage(3096, LogLevel.Information,
        "The time of the last run is unknown, so nothing is deleted by age for {HeldSeconds} s (Storage:ClockJumpHold): {Reason}")]
    public static partial void DeletionClockUnknown(ILogger log, string reason, long heldSeconds);

    [LoggerMessage(3097, LogLevel.Warning,
        "The deletion clock cannot be stored, which may delay deletion by age after the next start; trying again each minute: {Reason}")]
    public static partial void DeletionClockNotStored(ILogger log, string reason);

    [LoggerMessage(3220, LogLevel.Information, "Partition {Partition} has caught up with a new leader, and its vote counts in full again")]
    public static partial void DoubtEnded(ILogger log, string partition);
}
