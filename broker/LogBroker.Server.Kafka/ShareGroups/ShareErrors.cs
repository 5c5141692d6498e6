using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Queues;

namespace LogBroker.Server.Kafka;

/// <summary>Maps the errors of queues to the codes that share consumers and Kafka's tools expect. Pure.</summary>
internal static class ShareErrors
{
    /// <summary>The error for a group that is not a queue.</summary>
    public static BrokerError UnknownGroup(string group) =>
        new(ErrorCode.UnknownGroup, $"there is no share group {ShownValue.Of(group)}");

    /// <summary>For a request to the group's coordinator.</summary>
    public static short OfGroup(BrokerError? error) => error?.Code switch
    {
        ErrorCode.UnknownQueue => (short)KafkaError.GroupIdNotFound,
        ErrorCode.UnsupportedVersion => (short)KafkaError.UnsupportedVersion,
        ErrorCode.InvalidConfig or ErrorCode.InternalTopic or ErrorCode.InvalidTopic => (short)KafkaError.InvalidRequest,

        // The topic was deleted during the request, or its leader does not know it yet. Clients would not retry the usual code.
        ErrorCode.UnknownTopicOrPartition => (short)KafkaError.CoordinatorLoadInProgress,
        _ => GroupCodes.CodeOf(error),
    };

    /// <summary>For a partition of a fetch. Java's consumer throws at most codes, so a transient error is an empty result.</summary>
    public static AdminError OfFetch(BrokerError? error) => error?.Code switch
    {
        null or ErrorCode.FencedMemberEpoch => AdminError.None,
        _ when IsTransient(error) => AdminError.None,
        _ => OfPartition(error),
    };

    /// <summary>For the acknowledgements of a partition, which all have the same outcome.</summary>
    public static AdminError OfAcknowledgements(Result<SettleOutcome[]> result, IReadOnlyList<Settlement> ranges) =>
        !result.IsOk ? OfPartition(result.Error) : result.Value[0] switch
        {
            SettleOutcome.NeverDelivered => AdminErrors.Create(KafkaError.InvalidRequest, $"offset {ranges[^1].Last} was never delivered"),
            SettleOutcome.LockLost => AdminErrors.Create(
                KafkaError.InvalidRecordState,
                $"the member does not hold all acknowledged offsets between {ranges[0].First} and {ranges[^1].Last}; "
                + "if locks expire, renew them or raise share.record.lock.duration.ms"),
            _ => AdminError.None,
        };

    private static AdminError OfPartition(BrokerError error) => AdminErrors.Create(
        error.Code switch
        {
            ErrorCode.UnknownQueue => KafkaError.UnknownTopicOrPartition,
            ErrorCode.FencedMemberEpoch => KafkaError.ShareSessionNotFound,
            _ => IsTransient(error) ? KafkaError.RequestTimedOut : KafkaErrors.Of(error),
        },
        error.Message);

    private static bool IsTransient(BrokerError error) => error.Code
        is ErrorCode.Busy or ErrorCode.Timeout or ErrorCode.OutcomeUnknown or ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoading;
}
