using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>ConsumerGroupDescribe: groups with server-side assignment, with members of every protocol.</summary>
internal sealed class ConsumerGroupDescribeHandler(IBroker broker)
    : KafkaHandler<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(
        KafkaApi.ConsumerGroupDescribe, ConsumerGroupDescribeRequest.VersionMin, ConsumerGroupDescribeRequest.VersionMax)
{
    private const sbyte ClassicMember = 0;
    private const sbyte ConsumerMember = 1;

    protected override async ValueTask<ConsumerGroupDescribeResponse?> RespondAsync(ConsumerGroupDescribeRequest request, KafkaCall call)
    {
        var groups = new ConsumerGroupDescribeResponse.DescribedGroup[request.GroupIds.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            groups[i] = await DescribeAsync(request.GroupIds[i], call);
            groups[i].AuthorizedOperations = call.AuthorizedOperations(
                request.IncludeAuthorizedOperations && groups[i].ErrorCode == 0, AccessResource.Group, groups[i].GroupId);
        }

        return new ConsumerGroupDescribeResponse { Groups = groups };
    }

    private async ValueTask<ConsumerGroupDescribeResponse.DescribedGroup> DescribeAsync(string id, KafkaCall call)
    {
        Result<DescribedGroup> described = Permissions.CheckGroup(call.Caller, id)
            ?? await broker.Groups.DescribeFor(call.Caller, id, call.Aborted);
        if (!described.IsOk)
        {
            return new() { GroupId = id, ErrorCode = GroupCodes.CodeOf(described.Error), ErrorMessage = described.Error.Message };
        }

        GroupDescription group = described.Value.Group;
        return group.Kafka.Kind != GroupKind.Consumer
            ? new()
            {
                GroupId = id,
                ErrorCode = (short)KafkaError.GroupIdNotFound,
                ErrorMessage = $"Group {id} is not a consumer group.",
            }
            : new()
            {
                GroupId = id,
                GroupState = group.Kafka.State,
                GroupEpoch = group.Epoch,
                AssignmentEpoch = group.TargetEpoch,
                AssignorName = group.Assignor,
                Members = [.. group.Members.Select(ToWire)],
            };
    }

    private static ConsumerGroupDescribeResponse.Member ToWire(GroupMemberDescription member) => new()
    {
        MemberId = member.MemberId,
        InstanceId = OrNull(member.Metadata.InstanceId),
        RackId = OrNull(member.Metadata.Rack),
        MemberEpoch = member.Epoch,
        ClientId = member.Metadata.ClientId,
        ClientHost = member.Metadata.Host,
        SubscribedTopicNames = [.. member.Metadata.Topics],
        SubscribedTopicRegex = member.Metadata.TopicRegex,
        Assignment = ToWire(member.Held, member.Revoking),
        TargetAssignment = ToWire(member.Target, []),
        MemberType = member.Metadata.Protocol == MemberProtocol.Classic ? ClassicMember : ConsumerMember,
    };

    private static ConsumerGroupDescribeResponse.Assignment ToWire(
        IReadOnlyList<GroupTopicPartitions> topics, IReadOnlyList<GroupTopicPartitions> excluded)
    {
        var left = new List<ConsumerGroupDescribeResponse.TopicPartitions>(topics.Count);
        foreach (GroupTopicPartitions topic in topics)
        {
            int[] partitions = [.. topic.Partitions.Except(excluded.FirstOrDefault(t => t.Id == topic.Id)?.Partitions ?? [])];
            if (partitions.Length > 0)
            {
                left.Add(new() { TopicId = topic.Id.Value, TopicName = topic.Name, Partitions = partitions });
            }
        }

        return new() { TopicPartitions = [.. left] };
    }

    private static string? OrNull(string text) => text.Length > 0 ? text : null;
}
