using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A batch, or a rejection that keeps its place in the order, queued for the partition's loop.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
public struct ProduceEntry
{
    internal IProduceCallback Callback;
    internal ulong CorrelationId;
    internal RequiredAcks Acks;
    internal Epoch LeaderEpoch;
    internal long DeadlineMs;

    /// <summary>Why it was refused on arrival, or null.</summary>
    internal BrokerError? Error;

    /// <summary>True if the batch is well-formed but was rejected because of some of its records.</summary>
    internal readonly bool IsRefusedForRecords => Error is not null && RefusedRecords.AreNamedBy(Error);

    /// <summary>The batch; empty for a refusal.</summary>
    public BatchBuffer Buffer;

    public int RecordsCount;

    /// <summary>The offset it must get, or null.</summary>
    internal long? ExpectedOffset;

    /// <summary>The version that the key of its only record must have, or null.</summary>
    public long? ExpectedKeyVersion;

    /// <summary>The batch's producer fields; the id is none if it has no producer.</summary>
    internal ProducerBatch Producer;

    /// <summary>True if a Kafka client sent it, whose producer may have started at any sequence.</summary>
    internal bool IsFromKafkaClient;

    /// <summary>See <see cref="ProduceCommand.MayStartAtAnySequence"/>.</summary>
    internal bool MayStartAtAnySequence;

    /// <summary>Null unless the batch is transactional.</summary>
    public TransactionalSender? Transactional;

    /// <summary>Set if <see cref="Buffer"/> holds imported batches, which may be several.</summary>
    public ImportedRange? Import;

    /// <summary>See <see cref="PendingAck.Relay"/>.</summary>
    internal IAckRelay? Relay;
}

/// <summary>A pending acknowledgement: the condition it waits for and the result to send.</summary>
public struct PendingAck
{
    internal IProduceCallback Callback;
    internal ulong CorrelationId;
    internal RequiredAcks Acks;
    internal long DeadlineMs;
    internal BrokerError? Error;
    public Offset BaseOffset;
    internal Offset NextOffset;
    internal Epoch LeaderEpoch;
    public long AppendTimeMs;
    internal bool IsDuplicate;

    /// <summary>The producer fields of an appended batch of a Kafka client; null for all others.</summary>
    internal ProducerBatch? KafkaProducer;

    /// <summary>The log end, including earlier batches of the group, on which the rejection was based; zero if irrelevant.</summary>
    internal Offset ValidatedAt;

    /// <summary>The leadership check that must succeed before the error is sent (R22); 0 if none is needed.</summary>
    internal long LeadershipCheck;

    /// <summary>Gets the result instead of the callback, or null.</summary>
    internal IAckRelay? Relay;
}

/// <summary>Passes results on to their callbacks, possibly later. Called by the partition's loop.</summary>
internal interface IAckRelay
{
    void Complete(IProduceCallback callback, ulong correlationId, in ProduceOutcome outcome);
}
