using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>ShareGroupDescribe: share groups with their members. Workers that use gRPC are not members.</summary>
internal sealed class ShareGroupDescribeHandler(ShareGroupCoordinator coordinator)
    : KafkaHandler<ShareGroupDescribeRequest, ShareGroupDescribeResponse>(
        KafkaApi.ShareGroupDescribe, ShareGroupDescribeRequest.VersionMin, ShareGroupDescribeRequest.VersionMax)
{
    protected override async ValueTask<ShareGroupDescribeResponse?> RespondAsync(ShareGroupDescribeRequest request, KafkaCall call)
    {
        var groups = new List<ShareGroupDescribeResponse.DescribedGroup>();
        foreach (string id in request.GroupIds.Distinct())
        {
            BrokerError? error = Permissions.CheckGroup(call.Caller, id) ?? await coordinator.CheckAsync(id, mustExist: true, call.Aborted);
            groups.Add(error is null
                ? Describe(id, request.IncludeAuthorizedOperations, call)
                : new() { GroupId = id, ErrorCode = ShareErrors.OfGroup(error), ErrorMessage = error.Message });
        }

        return new ShareGroupDescribeResponse { Groups = [.. groups] };
    }

    private ShareGroupDescribeResponse.DescribedGroup Describe(string id, bool includesOperations, KafkaCall call)
    {
        ShareGroupState state = coordinator.Members.StateOf(id);
        return Permissions.CheckTopics(call.Caller, [.. state.Members.SelectMany(member => member.Topics).Distinct()]) is not null
            ? new()
            {
                GroupId = id,
                ErrorCode = (short)KafkaError.TopicAuthorizationFailed,
                ErrorMessage = "the group reads a topic that the caller may not describe",
            }
            : new()
            {
                GroupId = id,
                GroupState = state.Name,
                GroupEpoch = state.Epoch,
                AssignmentEpoch = state.Epoch,
                AssignorName = "simple",
                Members = Array.ConvertAll(state.Members, ToWire),
                AuthorizedOperations = call.AuthorizedOperations(includesOperations, AccessResource.Group, id),
            };
    }

    private static ShareGroupDescribeResponse.Member ToWire(ShareMember member) => new()
    {
        MemberId = member.Id,
        RackId = member.Rack,
        MemberEpoch = member.Epoch,
        ClientId = member.ClientId,
        ClientHost = member.Host,
        SubscribedTopicNames = member.Topics,
        Assignment = new()
        {
            TopicPartitions = Array.ConvertAll(member.Assignment, topic => new ShareGroupDescribeResponse.AssignedTopic
            {
                TopicId = topic.Id.Value,
                TopicName = topic.Name,
                Partitions = topic.ListPartitions(),
            }),
        },
    };
}
