using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>JoinGroup: waits at the coordinator until the members of the next generation are known.</summary>
internal sealed class JoinGroupHandler(IBroker broker) : KafkaHandler<JoinGroupRequest, JoinGroupResponse>(
    KafkaApi.JoinGroup, JoinGroupRequest.VersionMin, JoinGroupRequest.VersionMax)
{
    private const short VersionWithRebalanceTimeout = 1;
    private const short VersionRequiringMemberId = 4;
    private const short VersionWithSkipAssignment = 9;

    protected override async ValueTask<JoinGroupResponse?> RespondAsync(JoinGroupRequest request, KafkaCall call)
    {
        if (Permissions.CheckGroup(call.Caller, request.GroupId) is not null)
        {
            return new() { ErrorCode = (short)KafkaError.GroupAuthorizationFailed, MemberId = request.MemberId };
        }

        if (request.MemberId.Length == 0 && await broker.IsOnlyShareGroupAsync(request.GroupId, call.Aborted))
        {
            return new() { ErrorCode = (short)KafkaError.InconsistentGroupProtocol };
        }

        bool hasRebalanceTimeout = call.Version >= VersionWithRebalanceTimeout;
        var join = new ClassicJoin(
            request.GroupId,
            new ClassicIdentity(request.MemberId, request.GroupInstanceId),
            call.Header.ClientId ?? "",
            call.Client.Host,
            request.SessionTimeoutMs,
            hasRebalanceTimeout ? request.RebalanceTimeoutMs : request.SessionTimeoutMs,
            request.ProtocolType,
            [.. request.Protocols.Select(p => new ClassicProtocol(p.Name, p.Metadata))])
        {
            RequiresMemberId = call.Version >= VersionRequiringMemberId,
            MaySkipAssignment = call.Version >= VersionWithSkipAssignment,
        };
        ClassicJoinResponse joined = await DelayedGroupRequest.WaitAsync(call, token => broker.Groups.Classic.Join(join, token))
            ?? new ClassicJoinResponse(KafkaError.NotCoordinator, request.MemberId);
        return new JoinGroupResponse
        {
            ErrorCode = (short)joined.Error,
            GenerationId = joined.Generation,
            ProtocolType = joined.ProtocolType,
            ProtocolName = joined.Protocol,
            Leader = joined.Leader,
            SkipAssignment = joined.SkipsAssignment,
            MemberId = joined.MemberId,
            Members = [.. joined.Members.Select(m => new JoinGroupResponse.JoinGroupResponseMember
            {
                MemberId = m.Member.MemberId,
                GroupInstanceId = m.Member.InstanceId,
                Metadata = m.Metadata,
            })],
        };
    }
}
