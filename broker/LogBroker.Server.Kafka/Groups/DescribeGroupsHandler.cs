using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>
/// DescribeGroups: classic groups. Tools first try <see cref="ConsumerGroupDescribeHandler"/>, which serves the other groups.
/// </summary>
internal sealed class DescribeGroupsHandler(IBroker broker) : KafkaHandler<DescribeGroupsRequest, DescribeGroupsResponse>(
    KafkaApi.DescribeGroups, DescribeGroupsRequest.VersionMin, DescribeGroupsRequest.VersionMax)
{
    private const short VersionWithGroupIdNotFound = 6;

    protected override async ValueTask<DescribeGroupsResponse?> RespondAsync(DescribeGroupsRequest request, KafkaCall call)
    {
        var groups = new DescribeGroupsResponse.DescribedGroup[request.Groups.Length];
        for (int i = 0; i < groups.Length; i++)
        {
            groups[i] = await DescribeAsync(request.Groups[i], call);
            groups[i].AuthorizedOperations = call.AuthorizedOperations(
                request.IncludeAuthorizedOperations && groups[i].ErrorCode == 0, AccessResource.Group, groups[i].GroupId);
        }

        return new DescribeGroupsResponse { Groups = groups };
    }

    private async ValueTask<DescribeGroupsResponse.DescribedGroup> DescribeAsync(string id, KafkaCall call)
    {
        Result<DescribedGroup> described = Permissions.CheckGroup(call.Caller, id)
            ?? await broker.Groups.DescribeFor(call.Caller, id, call.Aborted);
        if (!described.IsOk && described.Error.Code != ErrorCode.UnknownGroup)
        {
            return new() { GroupId = id, ErrorCode = GroupCodes.CodeOf(described.Error), ErrorMessage = described.Error.Message };
        }

        if (!described.IsOk || described.Value.Group.Kafka.Kind != GroupKind.Classic)
        {
            bool isError = call.Version >= VersionWithGroupIdNotFound;
            return new()
            {
                GroupId = id,
                GroupState = "Dead",
                ErrorCode = (short)(isError ? KafkaError.GroupIdNotFound : KafkaError.None),
                ErrorMessage = isError ? $"Group {id} is not a classic group." : null,
            };
        }

        GroupDescription group = described.Value.Group;
        return new()
        {
            GroupId = id,
            GroupState = group.Kafka.State,
            ProtocolType = group.Kafka.ProtocolType,
            ProtocolData = group.Kafka.Protocol,
            Members = [.. group.Members.Select(m => new DescribeGroupsResponse.DescribedGroupMember
            {
                MemberId = m.MemberId,
                GroupInstanceId = m.Metadata.InstanceId.Length > 0 ? m.Metadata.InstanceId : null,
                ClientId = m.Metadata.ClientId,
                ClientHost = m.Metadata.Host,
                MemberMetadata = m.Classic?.Metadata ?? [],
                MemberAssignment = m.Classic?.Assignment ?? [],
            })],
        };
    }
}
