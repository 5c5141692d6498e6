using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>ShareAcknowledge: accepts, releases, rejects or renews records of a share session, and may close it.</summary>
internal sealed class ShareAcknowledgeHandler(KafkaCluster cluster, ShareSessions sessions)
    : KafkaHandler<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(
        KafkaApi.ShareAcknowledge, ShareAcknowledgeRequest.VersionMin, ShareAcknowledgeRequest.VersionMax)
{
    protected override async ValueTask<ShareAcknowledgeResponse?> RespondAsync(ShareAcknowledgeRequest request, KafkaCall call)
    {
        var key = new ShareSessionKey(request.GroupId ?? "", request.MemberId ?? "");
        AdminError error = ShareRequest.Check(Permissions, key, call.Caller);
        if (!error.IsError && request.ShareSessionEpoch == ShareSession.OpenEpoch)
        {
            error = AdminErrors.Create(KafkaError.InvalidShareSessionEpoch, "ShareSessionEpoch is 0, but only ShareFetch opens a session");
        }

        if (error.IsError || sessions.Advance(key, request.ShareSessionEpoch, call.Caller, out error) is not { } session)
        {
            return new ShareAcknowledgeResponse { ErrorCode = error.Code, ErrorMessage = error.Message };
        }

        var share = new ShareRequest(cluster.Broker, session, call, request.IsRenewAck);
        foreach (ShareAcknowledgeRequest.AcknowledgeTopic topic in request.Topics)
        {
            foreach (ShareAcknowledgeRequest.AcknowledgePartition partition in topic.Partitions)
            {
                var id = new PartitionId(new TopicId(topic.TopicId), partition.PartitionIndex);
                share.Include(id);
                foreach (var batch in partition.AcknowledgementBatches)
                {
                    share.Acknowledge(id, batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes);
                }
            }
        }

        await share.RunAsync(fetch: null);
        if (request.ShareSessionEpoch == ShareSession.CloseEpoch)
        {
            sessions.Close(session);
        }

        var leaders = new LeaderHints(cluster);
        return new ShareAcknowledgeResponse
        {
            AcquisitionLockTimeoutMs = share.Config.LockMs,
            Responses = [.. share.Results.Select(topic => new ShareAcknowledgeResponse.TopicData
            {
                TopicId = topic.Key,
                Partitions = [.. topic.Select(result => ToWire(result, result.LeaderHint(leaders)))],
            })],
            NodeEndpoints = [.. leaders.Nodes.Select(
                n => new ShareAcknowledgeResponse.NodeEndpoint { NodeId = n.Id, Host = n.Host, Port = n.Port, Rack = n.Rack })],
        };
    }

    private static ShareAcknowledgeResponse.PartitionData ToWire(SharePartitionResult result, (int Leader, int Epoch) hint)
    {
        AdminError error = result.Error.IsError ? result.Error : result.AcknowledgeError;
        return new()
        {
            PartitionIndex = result.Id.Index,
            ErrorCode = error.Code,
            ErrorMessage = error.Message,
            CurrentLeader = { LeaderId = hint.Leader, LeaderEpoch = hint.Epoch },
        };
    }
}
