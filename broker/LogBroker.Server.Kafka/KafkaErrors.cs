using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Maps broker errors to Kafka error codes.</summary>
internal static class KafkaErrors
{
    /// <summary>The Kafka error code for a broker error; 0 for null.</summary>
    public static short CodeOf(BrokerError? error) => (short)Of(error);

    /// <summary>The Kafka error for a broker error; None for null.</summary>
    public static KafkaError Of(BrokerError? error) => error switch
    {
        null => KafkaError.None,
        { Code: ErrorCode.NotAuthorized } => error.Metadata["resource"] switch
        {
            "topic" => KafkaError.TopicAuthorizationFailed,
            "transactionalid" => KafkaError.TransactionalIdAuthorizationFailed,
            "group" => KafkaError.GroupAuthorizationFailed,
            _ => KafkaError.ClusterAuthorizationFailed,
        },
        _ => RefusedBatch.IsMeantBy(error) ? OfBatch(error) : Of(error.Code),
    };

    /// <summary>
    /// Maps an error code; group errors use <see cref="CoordinatorErrors"/>. Clients treat some harmless-sounding Kafka errors as fatal,
    /// and retry others forever: docs/reference/kafka-protocol.md explains each choice.
    /// </summary>
    public static KafkaError Of(ErrorCode code) => code switch
    {
        ErrorCode.InvalidTopic or ErrorCode.TopicCollision or ErrorCode.InternalTopic => KafkaError.InvalidTopicException,
        ErrorCode.InvalidPartitions => KafkaError.InvalidPartitions,
        ErrorCode.InvalidReplicationFactor => KafkaError.InvalidReplicationFactor,
        ErrorCode.InvalidConfig => KafkaError.InvalidConfig,
        ErrorCode.InvalidTimestamp => KafkaError.InvalidTimestamp,
        ErrorCode.InvalidRequiredAcks => KafkaError.InvalidRequiredAcks,
        ErrorCode.EmptyBatch or ErrorCode.RecordWithoutKey or ErrorCode.InvalidRecord or ErrorCode.CorruptBatch => KafkaError.InvalidRecord,
        ErrorCode.RecordTooLarge => KafkaError.MessageTooLarge,
        ErrorCode.UnsupportedCompression => KafkaError.UnsupportedCompressionType,
        ErrorCode.LimitExceeded or ErrorCode.MirrorTopic or ErrorCode.PolicyViolation => KafkaError.PolicyViolation,
        ErrorCode.UnknownTopicOrPartition => KafkaError.UnknownTopicOrPartition,
        ErrorCode.TopicAlreadyExists => KafkaError.TopicAlreadyExists,
        ErrorCode.OffsetOutOfRange => KafkaError.OffsetOutOfRange,
        ErrorCode.OffsetNotAvailable => KafkaError.OffsetNotAvailable,
        ErrorCode.NotLeader or ErrorCode.ShuttingDown => KafkaError.NotLeaderOrFollower,
        ErrorCode.FencedEpoch => KafkaError.FencedLeaderEpoch,
        ErrorCode.UnknownEpoch => KafkaError.UnknownLeaderEpoch,
        ErrorCode.OutOfOrderSequence or ErrorCode.SequenceReuse or ErrorCode.EarlierBatchFailed => KafkaError.OutOfOrderSequenceNumber,
        ErrorCode.DuplicateSequence => KafkaError.DuplicateSequenceNumber,
        ErrorCode.ProducerFenced => KafkaError.InvalidProducerEpoch,
        ErrorCode.UnknownProducer => KafkaError.UnknownProducerId,
        ErrorCode.InvalidTransactionState => KafkaError.InvalidTxnState,
        ErrorCode.InvalidProducerIdMapping => KafkaError.InvalidProducerIdMapping,
        ErrorCode.Busy => KafkaError.NotEnoughReplicas,
        ErrorCode.DiskFull or ErrorCode.PrefixFull or ErrorCode.PartitionQuarantined => KafkaError.KafkaStorageError,
        ErrorCode.Timeout or ErrorCode.OutcomeUnknown => KafkaError.RequestTimedOut,
        ErrorCode.InvalidArgument or ErrorCode.NodeHasReplicas => KafkaError.InvalidRequest,
        _ => KafkaError.Unknown,
    };

    /// <summary>
    /// A batch with a wrong checksum was damaged in transit, and clients resend it. A malformed batch must get a different error, or some
    /// clients would resend it forever.
    /// </summary>
    private static KafkaError OfBatch(BrokerError error) => error.Code switch
    {
        ErrorCode.CorruptBatch when RefusedBatch.HasWrongChecksum(error) => KafkaError.CorruptMessage,
        ErrorCode.InvalidArgument or ErrorCode.UnsupportedVersion => KafkaError.InvalidRecord,

        // Too many records: some clients split the batch.
        ErrorCode.LimitExceeded => KafkaError.MessageTooLarge,
        _ => Of(error.Code),
    };
}
