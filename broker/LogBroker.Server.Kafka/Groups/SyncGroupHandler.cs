using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>SyncGroup: the leader sends the assignments, the others wait for theirs at the coordinator.</summary>
internal sealed class SyncGroupHandler(IBroker broker) : KafkaHandler<SyncGroupRequest, SyncGroupResponse>(
    KafkaApi.SyncGroup, SyncGroupRequest.VersionMin, SyncGroupRequest.VersionMax)
{
    private const short VersionWithProtocol = 5;

    protected override async ValueTask<SyncGroupResponse?> RespondAsync(SyncGroupRequest request, KafkaCall call)
    {
        if (Permissions.CheckGroup(call.Caller, request.GroupId) is not null)
        {
            return new() { ErrorCode = (short)KafkaError.GroupAuthorizationFailed };
        }

        if (call.Version >= VersionWithProtocol && (request.ProtocolType is null || request.ProtocolName is null))
        {
            return new SyncGroupResponse { ErrorCode = (short)KafkaError.InconsistentGroupProtocol };
        }

        var sync = new ClassicSync(
            request.GroupId,
            new ClassicIdentity(request.MemberId, request.GroupInstanceId),
            request.GenerationId,
            request.ProtocolType,
            request.ProtocolName,
            [.. request.Assignments.Select(a => (a.MemberId, a.Assignment))]);
        ClassicSyncResponse synced = await DelayedGroupRequest.WaitAsync(call, token => broker.Groups.Classic.Sync(sync, token))
            ?? new ClassicSyncResponse(KafkaError.NotCoordinator, null, null, []);
        return new SyncGroupResponse
        {
            ErrorCode = (short)synced.Error,
            ProtocolType = synced.ProtocolType,
            ProtocolName = synced.Protocol,
            Assignment = synced.Assignment,
        };
    }
}
