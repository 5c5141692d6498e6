using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The acknowledgement level that a producer requests. The numbers are wire values.</summary>
public enum RequiredAcks
{
    /// <summary>A majority has the batch: on disk, or in memory if the topic's durability allows that.</summary>
    Quorum = 1,

    /// <summary>The leader has the batch: on disk, or in memory if the topic's durability allows that.</summary>
    Leader = 2,

    /// <summary>The leader has accepted it.</summary>
    None = 3,
}

/// <summary>The durability that a batch had reached when it was acknowledged. The numbers are wire values.</summary>
public enum ReachedDurability
{
    /// <summary>Accepted, not appended.</summary>
    None = 1,

    /// <summary>Leader's page cache.</summary>
    LeaderMemory = 2,

    /// <summary>Leader's disk.</summary>
    LeaderFsync = 3,

    /// <summary>Page cache of a majority.</summary>
    QuorumMemory = 4,

    /// <summary>Disk of a majority.</summary>
    QuorumFsync = 5,
}

/// <summary>The parameters of a produce request.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="CorrelationId">Passed back to the callback.</param>
/// <param name="Acks">What to wait for.</param>
/// <param name="TimeoutMs">How long to wait, 1 to <see cref="Limits.ProduceTimeoutMsMax"/>.</param>
/// <param name="LeaderEpoch">The epoch the client expects, or <see cref="Epoch.None"/>.</param>
public readonly record struct ProduceCommand(
    TopicPartition Partition,
    ulong CorrelationId,
    RequiredAcks Acks,
    int TimeoutMs,
    Epoch LeaderEpoch)
{
    /// <summary>
    /// If set, the offset that the first record must get. Otherwise the batch fails with <see cref="ErrorCode.OffsetMismatch"/>.
    /// </summary>
    public long? ExpectedOffset { get; init; }

    /// <summary>
    /// If set, the batch must have one record, and its key's newest record must be at this offset (-1: the key must not exist). Otherwise
    /// the batch fails with <see cref="ErrorCode.KeyVersionMismatch"/>. Compacted topics only.
    /// </summary>
    public long? ExpectedKeyVersion { get; init; }

    /// <summary>Required for a transactional batch. The listener has checked the caller's permission on the id.</summary>
    public TransactionalSender? Transactional { get; init; }

    /// <summary>Makes it an import into a mirror topic (see <see cref="BatchImport"/>) at <see cref="ExpectedOffset"/>.</summary>
    public ImportedRange? Import { get; init; }

    /// <summary>True for a Kafka client, whose batch <see cref="BatchMender"/> validates and normalizes.</summary>
    public bool IsFromKafka { get; init; }

    /// <summary>True if a producer without state in the partition need not start at sequence 0, as in Kafka.</summary>
    public bool MayStartAtAnySequence { get; init; }

    /// <summary>True if the node has caught up with the controller's metadata since the batch arrived.</summary>
    public bool IsAfterCatchUp { get; init; }

    /// <summary>Checks the records against the topic's schemas; null if it enforces none.</summary>
    public IRecordCheck? RecordCheck { get; init; }

    /// <summary>Takes over a batch that <see cref="RecordCheck"/> refuses; null if the refusal is final.</summary>
    public Func<ProduceCommand, BatchBuffer, IProduceCallback, ValueTask>? CheckAgain { get; init; }
}

/// <summary>The parameters of an import into a mirror topic.</summary>
/// <param name="Source">The value that the topic's mirror.source must have.</param>
/// <param name="End">The partition's end after the import.</param>
public sealed record ImportedRange(string Source, Offset End)
{
    /// <summary>True if the broker itself loads a restored topic from its backup. The source is then ignored.</summary>
    public bool IsRestore { get; init; }
}

/// <summary>The sender of transactional batches or offsets.</summary>
/// <param name="Id">Its transactional id.</param>
/// <param name="AddsPartitions">True if a write adds its partition to the transaction, as in version 2 of Kafka's protocol.</param>
public sealed record TransactionalSender(string Id, bool AddsPartitions);

/// <summary>The result of producing one batch: an acknowledgement, or an error.</summary>
/// <param name="Error">Null when it was acknowledged.</param>
/// <param name="BaseOffset">Offset of the first record; <see cref="Offset.None"/> with acks none.</param>
/// <param name="LeaderEpoch">The epoch it was written in.</param>
/// <param name="Durability">The durability reached.</param>
/// <param name="IsDuplicate">True when it had been written before.</param>
/// <param name="AppendTimeMs">Broker time for LogAppendTime topics, else -1.</param>
public readonly record struct ProduceOutcome(
    BrokerError? Error,
    Offset BaseOffset,
    Epoch LeaderEpoch,
    ReachedDurability Durability,
    bool IsDuplicate,
    long AppendTimeMs)
{
    /// <summary>The node that a reassignment will probably make the leader, or none.</summary>
    public NodeId NextLeader { get; init; }

    /// <summary>The result of a batch that was refused before it reached its partition.</summary>
    public static ProduceOutcome Of(BrokerError error) => new(error, Offset.None, Epoch.None, ReachedDurability.None, false, -1);
}

/// <summary>The callback for produce results. Called on the broker's own threads: hand off and return, never block or throw.</summary>
public interface IProduceCallback
{
    /// <summary>Reports the result of one batch.</summary>
    void Completed(ulong correlationId, in ProduceOutcome outcome);
}
