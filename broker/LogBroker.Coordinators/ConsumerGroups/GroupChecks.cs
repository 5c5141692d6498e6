using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>Validates the fields of group requests. Pure, thread-safe.</summary>
public static class GroupChecks
{
    /// <summary>Null when a group id is neither empty nor too long, else <see cref="ErrorCode.InvalidGroupId"/>.</summary>
    public static BrokerError? GroupId(string groupId) =>
        groupId.Length == 0 ? Error(ErrorCode.InvalidGroupId, "group", groupId, "is empty") : GroupIdLength(groupId);

    /// <summary>As <see cref="GroupId"/>, but accepts the empty id, which older Java consumers use by default.</summary>
    internal static BrokerError? GroupIdLength(string groupId) =>
        NameProblem(groupId) is { } problem ? Error(ErrorCode.InvalidGroupId, "group", groupId, problem) : null;

    /// <summary>Null when a member id is 1 to 64 characters of [a-zA-Z0-9_-], else <see cref="ErrorCode.InvalidArgument"/>.</summary>
    public static BrokerError? MemberId(string memberId)
    {
        bool isValid = memberId.Length is > 0 and <= GroupLimits.MemberIdCharsMax
            && memberId.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-');
        return isValid
            ? null
            : Error(
                ErrorCode.InvalidArgument,
                "member_id",
                memberId,
                $"is not 1 to {GroupLimits.MemberIdCharsMax} characters of [a-zA-Z0-9_-]");
    }

    /// <summary>Kafka accepts any member id: its clients send base64, or their client id and a number.</summary>
    private static BrokerError? KafkaMemberId(string memberId) =>
        (memberId.Length == 0 ? "is empty" : NameProblem(memberId)) is { } problem
            ? Error(ErrorCode.InvalidArgument, "member_id", memberId, problem)
            : null;

    /// <summary>Validates a member's metadata and fills in defaults, or returns the first error.</summary>
    internal static Result<GroupMemberMetadata> ValidateMetadata(GroupEvent.MemberJoined join, GroupLimits limits)
    {
        bool isNative = join.Protocol == MemberProtocol.LogBroker;
        if ((isNative ? MemberId(join.MemberId) : KafkaMemberId(join.MemberId)) is { } badId)
        {
            return badId;
        }

        if (join.MemberEpoch < 0)
        {
            string shown = join.MemberEpoch.ToString(CultureInfo.InvariantCulture);
            return Error(ErrorCode.InvalidArgument, "member_epoch", shown, "is below 0");
        }

        foreach ((string field, string value) in new[]
        {
            ("instance_id", join.InstanceId), ("rack", join.Rack), ("client_id", join.ClientId), ("host", join.Host),
        })
        {
            if (NameProblem(value) is { } problem)
            {
                return Error(ErrorCode.InvalidArgument, field, value, problem);
            }
        }

        if (join.Assignor is not ("" or GroupAssignors.Uniform or GroupAssignors.Range))
        {
            return Error(
                ErrorCode.InvalidArgument,
                "assignor",
                join.Assignor,
                $"is not known; there are \"{GroupAssignors.Uniform}\" and \"{GroupAssignors.Range}\"");
        }

        if (Subscription(join, limits) is { } badSubscription)
        {
            return badSubscription;
        }

        int sessionMs = join.SessionTimeoutMs == 0 ? limits.SessionTimeoutMsDefault : join.SessionTimeoutMs;
        int rebalanceMs = join.RebalanceTimeoutMs == 0 ? limits.RebalanceTimeoutMsDefault : join.RebalanceTimeoutMs;
        BrokerError? badTimeout = Timeout("session_timeout_ms", sessionMs, limits)
            ?? (isNative ? Timeout("rebalance_timeout_ms", rebalanceMs, limits) : null); // Kafka's clients may work on a record for days
        return badTimeout is not null
            ? badTimeout
            : new GroupMemberMetadata(
                join.InstanceId,
                join.Rack,
                join.ClientId,
                join.Host,
                [.. join.Topics.Where(t => TopicName.Check(t) is null).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
                join.TopicRegex,
                join.Assignor,
                sessionMs,
                rebalanceMs)
            {
                Protocol = join.Protocol,
            };
    }

    /// <summary>Kafka clients may have an empty subscription, and their invalid topic names are skipped.</summary>
    private static BrokerError? Subscription(GroupEvent.MemberJoined join, GroupLimits limits)
    {
        bool isNative = join.Protocol == MemberProtocol.LogBroker;
        if (isNative && join.Topics.Count == 0 && join.TopicRegex.Length == 0)
        {
            return new BrokerError(ErrorCode.InvalidSubscription, "topics and topic_regex are empty: set at least one of them");
        }

        if (join.Topics.Count > limits.TopicsPerMemberMax)
        {
            return new BrokerError(
                ErrorCode.InvalidSubscription, $"topics has too many entries: {join.Topics.Count} > {limits.TopicsPerMemberMax}");
        }

        return isNative ? join.Topics.Select(TopicName.Check).FirstOrDefault(e => e is not null) : null;
    }

    private static BrokerError? Timeout(string field, int timeoutMs, GroupLimits limits) =>
        timeoutMs >= limits.TimeoutMsMin && timeoutMs <= limits.TimeoutMsMax
            ? null
            : Error(
                ErrorCode.InvalidSessionTimeout,
                field,
                timeoutMs.ToString(CultureInfo.InvariantCulture),
                $"is not between {limits.TimeoutMsMin} and {limits.TimeoutMsMax} ms");

    private static string? NameProblem(string value)
    {
        int bytesCount = Encoding.UTF8.GetByteCount(value);
        return bytesCount > Limits.GroupNameBytesMax ? $"is too long: {bytesCount} > {Limits.GroupNameBytesMax} bytes" : null;
    }

    private static BrokerError Error(ErrorCode code, string field, string value, string problem) =>
        new(code, $"{field} {ShownValue.Of(value)} {problem}")
        {
            Metadata = new Dictionary<string, string> { ["field"] = field, ["value"] = ShownValue.Of(value) },
        };
}
