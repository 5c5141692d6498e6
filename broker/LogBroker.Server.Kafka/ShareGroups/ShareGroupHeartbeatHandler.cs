using System.Text;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>
/// ShareGroupHeartbeat: members join, receive their assignment and leave. A topic is added to the queue before it is assigned, so the
/// group gets every record that is written after a member has joined.
/// </summary>
internal sealed class ShareGroupHeartbeatHandler(IBroker broker, ShareGroupCoordinator coordinator)
    : KafkaHandler<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(
        KafkaApi.ShareGroupHeartbeat, ShareGroupHeartbeatRequest.VersionMin, ShareGroupHeartbeatRequest.VersionMax)
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;
    private const int TopicsMax = 10_000;

    protected override async ValueTask<ShareGroupHeartbeatResponse?> RespondAsync(ShareGroupHeartbeatRequest request, KafkaCall call)
    {
        BrokerError? error = Permissions.CheckGroup(call.Caller, request.GroupId)
            ?? Permissions.CheckTopics(call.Caller, request.SubscribedTopicNames ?? [])
            ?? (Validate(request) is { } problem ? new BrokerError(ErrorCode.InvalidArgument, problem) : null)
            ?? await coordinator.CheckAsync(request.GroupId, mustExist: request.MemberEpoch != JoinEpoch, call.Aborted);
        Result<ShareGroupHeartbeatResponse> response =
            error ?? (request.MemberEpoch == LeaveEpoch ? Leave(request) : await HeartbeatAsync(request, call));
        return response.IsOk ? response.Value
            : new() { ErrorCode = ShareErrors.OfGroup(response.Error), ErrorMessage = response.Error.Message };
    }

    private Result<ShareGroupHeartbeatResponse> Leave(ShareGroupHeartbeatRequest request) =>
        coordinator.Members.Remove(request.GroupId, request.MemberId)
            ? new ShareGroupHeartbeatResponse { MemberId = request.MemberId, MemberEpoch = LeaveEpoch }
            : UnknownMember(request);

    private async ValueTask<Result<ShareGroupHeartbeatResponse>> HeartbeatAsync(ShareGroupHeartbeatRequest request, KafkaCall call)
    {
        string group = request.GroupId;
        int epoch = request.MemberEpoch;
        ShareMember? known = coordinator.Members.Find(group, request.MemberId);
        if (known is not null && epoch != JoinEpoch && epoch != known.Epoch && epoch != known.PreviousEpoch)
        {
            return new BrokerError(ErrorCode.FencedMemberEpoch, $"MemberEpoch is {epoch}, but the member has {known.Epoch}; rejoin with 0");
        }

        string[]? names = request.SubscribedTopicNames is not { } sent ? known?.Topics
            : [.. sent.Where(name => TopicName.Check(name) is null).Distinct().Order(StringComparer.Ordinal)];
        if (names is null)
        {
            return UnknownMember(request);
        }

        SharedTopic[] topics =
        [
            .. names.Select(name => broker.Topics.Find(name)).OfType<TopicInfo>().Where(topic => !topic.IsInternal)
                .Select(topic => new SharedTopic(topic.Name, topic.Id, topic.PartitionCount)),
        ];
        if (PlanChange(group, topics, call.Caller) is not null && await AddTopicsAsync(group, topics, call) is { } error)
        {
            return error;
        }

        var config = QueueConfig.Of(broker.Queues.Find(group));
        var member = new ShareMember(request.MemberId, call.Header.ClientId ?? "", call.Client.Host, request.RackId ?? known?.Rack, names);
        Result<ShareMember> stored = coordinator.Members.Store(
            group, member with { Epoch = epoch, Assignment = topics }, config.SessionTimeoutMs, coordinator.MembersMax);
        return !stored.IsOk ? stored.Error : new ShareGroupHeartbeatResponse
        {
            MemberId = member.Id,
            MemberEpoch = stored.Value.Epoch,
            HeartbeatIntervalMs = config.HeartbeatIntervalMs,
            Assignment = request.SubscribedTopicNames is null && stored.Value.Epoch == epoch ? null : new()
            {
                TopicPartitions = Array.ConvertAll(
                    topics, t => new ShareGroupHeartbeatResponse.AssignedTopic { TopicId = t.Id.Value, Partitions = t.ListPartitions() }),
            },
        };
    }

    /// <summary>Plans again under the group's lock: of members that join together, only the first may set the start offsets.</summary>
    private Task<BrokerError?> AddTopicsAsync(string group, SharedTopic[] topics, KafkaCall call) => coordinator.Members.RunChangeAsync(
        group,
        async () => PlanChange(group, topics, call.Caller) is { } change ? await coordinator.ChangeAsync(change, call) : null,
        call.Aborted);

    /// <summary>
    /// The change after which the queue exists and reads the topics, or null if none is needed. A topic that the caller may not read is
    /// not added. It is still assigned, so that the member's fetch reports the missing permission, as in Kafka.
    /// </summary>
    private QueueChange? PlanChange(string group, SharedTopic[] topics, Caller caller)
    {
        QueueInfo? queue = broker.Queues.Find(group);
        HashSet<TopicId> present = [.. (queue?.Topics ?? []).Select(topic => topic.Id)];
        SharedTopic[] added =
            Array.FindAll(topics, t => !present.Contains(t.Id) && caller.May(AccessOperation.Read, AccessResource.Topic, t.Name));
        if (added.Length == 0 && queue is { Exists: true })
        {
            return null;
        }

        // A topic that was created after a member had subscribed to it has only records that are newer than the subscription.
        ShareMember[] members = coordinator.Members.StateOf(group).Members;
        bool IsNew(SharedTopic topic) => members.Any(m => m.Topics.Contains(topic.Name) && m.Assignment.All(t => t.Id != topic.Id));
        return new QueueChange(group, QueueChangeMode.CreateOrUpdate)
        {
            AddTopics = [.. added.Select(topic => topic.Name)],
            Resets =
            [
                .. from topic in added.Where(IsNew)
                   from partition in topic.ListPartitions()
                   select new QueueReset(new TopicPartition(topic.Name, partition), LogQueryKind.AfterStart, 0),
            ],
        };
    }

    /// <summary>Validates a request; returns the error message, or null.</summary>
    private static string? Validate(ShareGroupHeartbeatRequest request) =>
        new ShareSessionKey(request.GroupId, request.MemberId).Validate() ?? request switch
        {
            { RackId: "" } => "RackId is empty; a member without one sends null",
            { RackId: { } rack } when Encoding.UTF8.GetByteCount(rack) > Limits.GroupNameBytesMax =>
                $"RackId {ShownValue.Of(rack)} has more than {Limits.GroupNameBytesMax} bytes",
            { MemberEpoch: < LeaveEpoch } => $"MemberEpoch {request.MemberEpoch} is below {LeaveEpoch}",
            { MemberEpoch: JoinEpoch, SubscribedTopicNames: null or [] } => "SubscribedTopicNames is missing in a request that joins",
            { SubscribedTopicNames.Length: > TopicsMax and var count } => $"SubscribedTopicNames is too long: {count} > {TopicsMax}",
            _ => null,
        };

    private static BrokerError UnknownMember(ShareGroupHeartbeatRequest request) => new(
        ErrorCode.UnknownMember, $"{ShownValue.Of(request.MemberId)} is not a member of group {ShownValue.Of(request.GroupId)}");
}
