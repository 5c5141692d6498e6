using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>OffsetForLeaderEpoch: consumers send it after each leader change to detect log truncation.</summary>
internal sealed class OffsetForLeaderEpochHandler(IBroker broker)
    : KafkaHandler<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(
        KafkaApi.OffsetForLeaderEpoch, OffsetForLeaderEpochRequest.VersionMin, OffsetForLeaderEpochRequest.VersionMax)
{
    protected override ValueTask<OffsetForLeaderEpochResponse?> RespondAsync(OffsetForLeaderEpochRequest request, KafkaCall call) =>
        ValueTask.FromResult<OffsetForLeaderEpochResponse?>(new OffsetForLeaderEpochResponse
        {
            Topics = Array.ConvertAll(request.Topics, t => new OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult
            {
                Topic = t.Topic,
                Partitions = Array.ConvertAll(t.Partitions, p => EndOf(new TopicPartition(t.Topic, p.Partition), p, call.Caller)),
            }),
        });

    private OffsetForLeaderEpochResponse.EpochEndOffset EndOf(
        TopicPartition partition, OffsetForLeaderEpochRequest.OffsetForLeaderPartition requested, Caller caller)
    {
        var response = new OffsetForLeaderEpochResponse.EpochEndOffset { Partition = partition.Partition };
        if (Permissions.CheckTopic(caller, partition.Topic) is not null)
        {
            response.ErrorCode = (short)KafkaError.TopicAuthorizationFailed;
            return response;
        }

        Result<EpochEnd> end = broker.FindEpochEnd(
            partition, new Epoch(requested.LeaderEpoch), KafkaEpochs.Expected(requested.CurrentLeaderEpoch));
        if (!end.IsOk)
        {
            response.ErrorCode = KafkaErrors.CodeOf(end.Error);
        }
        else if (requested.LeaderEpoch >= 0 && end.Value.End != Offset.None)
        {
            response.LeaderEpoch = end.Value.Epoch.Value;
            response.EndOffset = end.Value.End.Value;
        }

        return response;
    }
}
