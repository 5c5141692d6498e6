using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>What Kafka's clients are told for each error of the broker.</summary>
internal static class KafkaErrors
{
    /// <summary>The code for an error, or for none.</summary>
    public static short CodeOf(BrokerError? error) => (short)Of(error);

    /// <summary>The error for an error, or for none.</summary>
    public static KafkaError Of(BrokerError? error) => error switch
    {
        null => KafkaError.None,
        { Code: ErrorCode.NotAuthorized } => error.Metadata["resource"] switch
        {
            "topic" => KafkaError.TopicAuthorizationFailed,
            "group" => KafkaError.GroupAuthorizationFailed,
            _ => KafkaError.ClusterAuthorizationFailed,
        },
        _ => RefusedBatch.IsMeantBy(error) ? OfBatch(error) : Of(error.Code),
    };

    /// <summary>
    /// The error for a code; those of groups have a table of their own, <see cref="CoordinatorErrors"/>. Clients take some of Kafka's
    /// errors for fatal that sound harmless, and send others again for ever: docs/guides/kafka.md says why each was chosen.
    /// </summary>
    public static KafkaError Of(ErrorCode code) => code switch
    {
        ErrorCode.InvalidTopic or ErrorCode.TopicCollision or ErrorCode.InternalTopic => KafkaError.InvalidTopicException,
        ErrorCode.InvalidPartitions => KafkaError.InvalidPartitions,
        ErrorCode.InvalidReplicationFactor => KafkaError.InvalidReplicationFactor,
        ErrorCode.InvalidConfig => KafkaError.InvalidConfig,
        ErrorCode.InvalidTimestamp => KafkaError.InvalidTimestamp,
        ErrorCode.InvalidRequiredAcks => KafkaError.InvalidRequiredAcks,
        ErrorCode.EmptyBatch or ErrorCode.RecordWithoutKey or ErrorCode.CorruptBatch => KafkaError.InvalidRecord,
        ErrorCode.RecordTooLarge => KafkaError.MessageTooLarge,
        ErrorCode.UnsupportedCompression => KafkaError.UnsupportedCompressionType,
        ErrorCode.LimitExceeded => KafkaError.PolicyViolation,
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
        ErrorCode.Busy => KafkaError.NotEnoughReplicas,
        ErrorCode.DiskFull or ErrorCode.PartitionQuarantined => KafkaError.KafkaStorageError,
        ErrorCode.Timeout or ErrorCode.OutcomeUnknown => KafkaError.RequestTimedOut,
        ErrorCode.InvalidArgument or ErrorCode.NodeHasReplicas => KafkaError.InvalidRequest,
        _ => KafkaError.Unknown,
    };

    /// <summary>
    /// A batch with a wrong checksum was damaged on its way, and clients send it again. One that was made wrong must not be called the
    /// same: three of the clients would send it for ever.
    /// </summary>
    private static KafkaError OfBatch(BrokerError error) => error.Code switch
    {
        ErrorCode.CorruptBatch when RefusedBatch.HasWrongChecksum(error) => KafkaError.CorruptMessage,
        ErrorCode.UnsupportedVersion when !error.Metadata.ContainsKey("magic") => KafkaError.TransactionalIdAuthorizationFailed,
        ErrorCode.InvalidArgument or ErrorCode.UnsupportedVersion => KafkaError.InvalidRecord,

        // Too many records: some clients split the batch.
        ErrorCode.LimitExceeded => KafkaError.MessageTooLarge,
        _ => Of(error.Code),
    };
}
