using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>LeaveGroup: a member leaves, or an administrator removes several.</summary>
internal sealed class LeaveGroupHandler(IBroker broker) : KafkaHandler<LeaveGroupRequest, LeaveGroupResponse>(
    KafkaApi.LeaveGroup, LeaveGroupRequest.VersionMin, LeaveGroupRequest.VersionMax)
{
    private const short VersionWithMembers = 3;

    protected override async ValueTask<LeaveGroupResponse?> RespondAsync(LeaveGroupRequest request, KafkaCall call)
    {
        if (Permissions.CheckGroup(call.Caller, request.GroupId) is not null)
        {
            return new() { ErrorCode = (short)KafkaError.GroupAuthorizationFailed };
        }

        bool isSingleMember = call.Version < VersionWithMembers;
        ClassicIdentity[] members = isSingleMember
            ? [new ClassicIdentity(request.MemberId, null)]
            : [.. request.Members.Select(m => new ClassicIdentity(m.MemberId, m.GroupInstanceId))];
        (KafkaError error, KafkaError[] errors) = await broker.Groups.Classic.Leave(request.GroupId, members, call.Aborted);
        if (error != KafkaError.None || isSingleMember)
        {
            return new LeaveGroupResponse { ErrorCode = (short)(error != KafkaError.None ? error : errors[0]) };
        }

        return new LeaveGroupResponse
        {
            Members = [.. members.Select((m, i) => new LeaveGroupResponse.MemberResponse
            {
                MemberId = m.MemberId,
                GroupInstanceId = m.InstanceId,
                ErrorCode = (short)errors[i],
            })],
        };
    }
}
