using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Maps coordinator errors to Kafka error codes, for both group protocols. Transient errors get codes that every client retries; their
/// usual codes would stop a consumer or make it revoke its partitions. Pure.
/// </summary>
public static class CoordinatorErrors
{
    /// <summary>Returns the Kafka code for an error, or None for null.</summary>
    public static KafkaError Of(BrokerError? error) => error?.Code switch
    {
        null => KafkaError.None,
        ErrorCode.InvalidGroupId => KafkaError.InvalidGroupId,
        ErrorCode.UnknownGroup => KafkaError.GroupIdNotFound,
        ErrorCode.UnknownMember => KafkaError.UnknownMemberId,
        ErrorCode.FencedMemberEpoch => KafkaError.FencedMemberEpoch,
        ErrorCode.StaleMemberEpoch => KafkaError.StaleMemberEpoch,
        ErrorCode.UnreleasedInstanceId => KafkaError.UnreleasedInstanceId,
        ErrorCode.InvalidSessionTimeout => KafkaError.InvalidSessionTimeout,
        ErrorCode.GroupFull => KafkaError.GroupMaxSizeReached,
        ErrorCode.GroupNotEmpty => KafkaError.NonEmptyGroup,
        ErrorCode.OffsetMetadataTooLarge => KafkaError.OffsetMetadataTooLarge,
        ErrorCode.InvalidTopic => KafkaError.InvalidTopicException,
        ErrorCode.UnknownTopicOrPartition => KafkaError.UnknownTopicOrPartition,
        ErrorCode.InvalidArgument or ErrorCode.InvalidSubscription or ErrorCode.LimitExceeded => KafkaError.InvalidRequest,
        ErrorCode.ProducerFenced => KafkaError.InvalidProducerEpoch,
        ErrorCode.InvalidTransactionState => KafkaError.InvalidTxnState,
        ErrorCode.InvalidTransactionTimeout => KafkaError.InvalidTransactionTimeout,
        ErrorCode.InvalidProducerIdMapping => KafkaError.InvalidProducerIdMapping,
        ErrorCode.ConcurrentTransactions => KafkaError.ConcurrentTransactions,
        ErrorCode.UnknownTransactionalId => KafkaError.TransactionalIdNotFound,
        ErrorCode.NotCoordinator or ErrorCode.ShuttingDown => KafkaError.NotCoordinator,
        ErrorCode.CoordinatorLoading or ErrorCode.Busy => KafkaError.CoordinatorLoadInProgress,
        _ => KafkaError.CoordinatorNotAvailable,
    };

    /// <summary>Like <see cref="Of"/>, for a commit, where an exceeded limit means that the offsets are too large.</summary>
    public static KafkaError OfCommit(BrokerError? error) =>
        error?.Code == ErrorCode.LimitExceeded ? KafkaError.InvalidCommitOffsetSize : Of(error);
}
