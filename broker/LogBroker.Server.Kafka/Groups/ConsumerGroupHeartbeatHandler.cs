using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>ConsumerGroupHeartbeat: members of the consumer protocol (KIP-848) use it to join, receive assignments and leave.</summary>
internal sealed class ConsumerGroupHeartbeatHandler(IBroker broker)
    : KafkaHandler<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
        KafkaApi.ConsumerGroupHeartbeat, ConsumerGroupHeartbeatRequest.VersionMin, ConsumerGroupHeartbeatRequest.VersionMax)
{
    private const short VersionWithMemberId = 1;
    private const int LeaveEpoch = -1;
    private const int StaticLeaveEpoch = -2;

    protected override async ValueTask<ConsumerGroupHeartbeatResponse?> RespondAsync(
        ConsumerGroupHeartbeatRequest request, KafkaCall call)
    {
        if ((Permissions.CheckGroup(call.Caller, request.GroupId)
            ?? Permissions.CheckTopics(call.Caller, request.SubscribedTopicNames ?? [])) is { } denied)
        {
            return Refused(KafkaErrors.Of(denied), denied.Message);
        }

        if (Validate(request, call.Version) is { } problem)
        {
            return Refused(KafkaError.InvalidRequest, problem);
        }

        if (request.ServerAssignor is { Length: > 0 } assignor && assignor is not (GroupAssignors.Uniform or GroupAssignors.Range))
        {
            return Refused(
                KafkaError.UnsupportedAssignor,
                $"ServerAssignor {ShownValue.Of(assignor)} is not known; there are {GroupAssignors.Uniform} and {GroupAssignors.Range}");
        }

        if (request.MemberEpoch == 0 && await broker.IsOnlyShareGroupAsync(request.GroupId, call.Aborted))
        {
            return Refused(KafkaError.GroupIdNotFound, $"group {ShownValue.Of(request.GroupId)} is a share group; choose another group.id");
        }

        return request.MemberEpoch < 0 ? await LeaveAsync(request, call.Aborted) : await HeartbeatAsync(request, call);
    }

    private async ValueTask<ConsumerGroupHeartbeatResponse> LeaveAsync(ConsumerGroupHeartbeatRequest request, CancellationToken token)
    {
        bool isStaticLeave = request.MemberEpoch == StaticLeaveEpoch;
        BrokerError? error = await broker.Groups.Leave(request.GroupId, request.MemberId, request.MemberEpoch, isStaticLeave, token);
        return error is null
            ? new() { MemberId = request.MemberId, MemberEpoch = request.MemberEpoch }
            : Refused(CoordinatorErrors.Of(error), error.Message);
    }

    private async ValueTask<ConsumerGroupHeartbeatResponse> HeartbeatAsync(ConsumerGroupHeartbeatRequest request, KafkaCall call)
    {
        string? regex = request.SubscribedTopicRegex;
        if (regex is { Length: > 0 } && !Re2Pattern.TryTranslate(regex, out regex, out string problem))
        {
            return Refused(
                KafkaError.InvalidRegularExpression, $"SubscribedTopicRegex {ShownValue.Of(request.SubscribedTopicRegex!)} {problem}");
        }

        string member = request.MemberId.Length > 0 ? request.MemberId : Guid.NewGuid().ToString();
        var heartbeat = new MemberHeartbeat(request.GroupId, member, request.MemberEpoch)
        {
            InstanceId = request.InstanceId,
            Rack = request.RackId,
            ClientId = call.Header.ClientId ?? "",
            Address = call.Client.Host,
            Topics = request.SubscribedTopicNames,
            TopicRegex = regex,
            Assignor = request.ServerAssignor,
            RebalanceTimeoutMs = request.RebalanceTimeoutMs < 0 ? null : request.RebalanceTimeoutMs,
            Config = ConsumerGroupConfig.Of(broker.Queues.Find(request.GroupId)?.Overrides),
            FilterVisibleTopics = call.Caller.Visible,
            Held = request.TopicPartitions is null
                ? null
                : [.. request.TopicPartitions.Select(t => new HeldPartitions("", new TopicId(t.TopicId), t.Partitions))],
        };
        Result<MemberHeartbeatResult> response = await broker.Groups.Heartbeat(heartbeat, call.Aborted);
        if (!response.IsOk)
        {
            bool isRegex = response.Error.Code == ErrorCode.InvalidSubscription && regex is { Length: > 0 }
                && response.Error.Metadata.GetValueOrDefault("field") != "filter";
            return Refused(isRegex ? KafkaError.InvalidRegularExpression : CoordinatorErrors.Of(response.Error), response.Error.Message);
        }

        return new()
        {
            MemberId = member,
            MemberEpoch = response.Value.MemberEpoch,
            HeartbeatIntervalMs = response.Value.HeartbeatIntervalMs,
            Assignment = response.Value.Assignment is not { } topics ? null : new()
            {
                TopicPartitions = [.. topics.Select(t => new ConsumerGroupHeartbeatResponse.AssignedTopic
                {
                    TopicId = t.Id.Value,
                    Partitions = [.. t.Partitions],
                })],
            },
        };
    }

    /// <summary>Validates a request; returns the error message, or null.</summary>
    private static string? Validate(ConsumerGroupHeartbeatRequest request, short version)
    {
        bool isJoin = request.MemberEpoch == 0;
        if (request.GroupId.Length == 0)
        {
            return "GroupId is empty";
        }

        if (request.MemberId.Length == 0 && (version >= VersionWithMemberId || !isJoin))
        {
            return "MemberId is empty";
        }

        if (request.InstanceId is { Length: 0 })
        {
            return "InstanceId is empty; a member without one sends null";
        }

        if (request.RackId is { Length: 0 })
        {
            return "RackId is empty; a member without one sends null";
        }

        if (request.MemberEpoch < StaticLeaveEpoch)
        {
            return $"MemberEpoch {request.MemberEpoch} is below {StaticLeaveEpoch}";
        }

        if (request.MemberEpoch == StaticLeaveEpoch && request.InstanceId is null)
        {
            return $"MemberEpoch {StaticLeaveEpoch} is for members with an InstanceId; others leave with {LeaveEpoch}";
        }

        if (!isJoin)
        {
            return null;
        }

        if (request.RebalanceTimeoutMs < 0)
        {
            return "RebalanceTimeoutMs is missing in a request that joins";
        }

        if (request.TopicPartitions is not { Length: 0 })
        {
            return "TopicPartitions must be an empty list in a request that joins";
        }

        if (request.SubscribedTopicNames is null && request.SubscribedTopicRegex is null)
        {
            return "SubscribedTopicNames and SubscribedTopicRegex are both missing in a request that joins";
        }

        return null;
    }

    private static ConsumerGroupHeartbeatResponse Refused(KafkaError error, string message) =>
        new() { ErrorCode = (short)error, ErrorMessage = message };
}
