namespace LogBroker.TestKit;

/// <summary>The anomalies that the checker detects. The first half is Jepsen's vocabulary for logs, the second half is ours.</summary>
public enum Anomaly
{
    /// <summary>An offset with two values.</summary>
    InconsistentOffsets,

    /// <summary>A value at two offsets.</summary>
    Duplicate,

    /// <summary>A value was read that was definitely refused (G1a).</summary>
    AbortedRead,

    /// <summary>A committed value was never read although a later one was.</summary>
    LostWrite,

    /// <summary>An acknowledged value was never read, though the end was read from every replica.</summary>
    Unseen,

    /// <summary>A process skipped a value between two polls.</summary>
    PollSkip,

    /// <summary>A process went back between two polls.</summary>
    NonmonotonicPoll,

    /// <summary>A value was skipped within one poll.</summary>
    InternalPollSkip,

    /// <summary>A poll went back within itself.</summary>
    InternalNonmonotonicPoll,

    /// <summary>A later send of a process has a lower offset than an earlier one.</summary>
    NonmonotonicSend,

    /// <summary>The same within one send.</summary>
    InternalNonmonotonicSend,

    /// <summary>A reader lagged beyond the bound after everything was healed.</summary>
    RealtimeLag,

    /// <summary>A value is at or before one known to exist before its send began: a cycle of write, read and real-time edges.</summary>
    RealtimeCycle,

    /// <summary>An acknowledged offset is not above every offset acknowledged before the send began.</summary>
    StaleAck,

    /// <summary>An offset was acknowledged twice.</summary>
    AckedTwice,

    /// <summary>A value was read that was never sent to that partition, or at another offset than the acknowledged one.</summary>
    UnknownRecord,

    /// <summary>A full read of a replica has offsets out of order, or a gap.</summary>
    UnorderedReplica,

    /// <summary>An acknowledged value is missing from a replica after the cluster converged.</summary>
    LostOnReplica,

    /// <summary>Two replicas differ in bounds, records or bytes.</summary>
    ReplicasDiffer,

    /// <summary>A node sent one client a lower high watermark than before.</summary>
    WatermarkRegressed,

    /// <summary>A record was read at or above the high watermark that came with it.</summary>
    ReadBeyondWatermark,

    /// <summary>Two nodes led one partition in one epoch.</summary>
    TwoLeaders,

    /// <summary>A value came to a subscribed process more than once. Reported only: at-least-once allows it.</summary>
    ConsumedAgain,

    /// <summary>The run saw too little to mean anything.</summary>
    Vacuous,
}

/// <summary>The position of lost records in a writer's sequence.</summary>
public enum LossClass
{
    /// <summary>Before all surviving records: the log was reset.</summary>
    Prefix,

    /// <summary>Between surviving records: certainly a broker bug.</summary>
    Middle,

    /// <summary>After all surviving records: the tail was lost, or the reader had not finished.</summary>
    Postfix,

    /// <summary>No record of this writer survived.</summary>
    All,
}

/// <summary>All findings of one kind.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="IsBad">False when it is only reported.</param>
/// <param name="Count">How many.</param>
/// <param name="Samples">The first few, a sentence each.</param>
public sealed record Finding(Anomaly Kind, bool IsBad, long Count, IReadOnlyList<string> Samples);
