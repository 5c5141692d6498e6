using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>Heartbeat: a member of the classic protocol is alive, and learns whether it must rejoin.</summary>
internal sealed class HeartbeatHandler(IBroker broker) : KafkaHandler<HeartbeatRequest, HeartbeatResponse>(
    KafkaApi.Heartbeat, HeartbeatRequest.VersionMin, HeartbeatRequest.VersionMax)
{
    protected override async ValueTask<HeartbeatResponse?> RespondAsync(HeartbeatRequest request, KafkaCall call)
    {
        if (Permissions.CheckGroup(call.Caller, request.GroupId) is not null)
        {
            return new() { ErrorCode = (short)KafkaError.GroupAuthorizationFailed };
        }

        var member = new ClassicIdentity(request.MemberId, request.GroupInstanceId);
        KafkaError error = await broker.Groups.Classic.Heartbeat(request.GroupId, member, request.GenerationId, call.Aborted);
        return new HeartbeatResponse { ErrorCode = (short)error };
    }
}
