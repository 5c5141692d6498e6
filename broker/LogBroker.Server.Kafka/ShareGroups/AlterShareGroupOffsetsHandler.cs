using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Replication;
using LogBroker.Server.Security;
using Request = LogBroker.Kafka.AlterShareGroupOffsetsRequest;
using Response = LogBroker.Kafka.AlterShareGroupOffsetsResponse;

namespace LogBroker.Server.Kafka;

/// <summary>
/// AlterShareGroupOffsets: resets partitions of an empty share group, and creates the group if it is missing. If one offset is outside its
/// log, no partition is reset.
/// </summary>
internal sealed class AlterShareGroupOffsetsHandler(KafkaCluster cluster, ShareGroupCoordinator coordinator)
    : KafkaHandler<Request, Response>(KafkaApi.AlterShareGroupOffsets, Request.VersionMin, Request.VersionMax)
{
    protected override async ValueTask<Response?> RespondAsync(Request request, KafkaCall call)
    {
        if (Permissions.CheckGroup(call.Caller, request.GroupId) is { } denied)
        {
            return new Response { ErrorCode = ShareErrors.OfGroup(denied), ErrorMessage = denied.Message };
        }

        var offsets = new Dictionary<TopicPartition, long>();
        var response = new Response { Responses = Array.ConvertAll(request.Topics, topic => Collect(topic, call.Caller, offsets)) };
        var change = new QueueChange(request.GroupId, QueueChangeMode.CreateOrUpdate)
        {
            AddTopics = [.. offsets.Keys.Select(partition => partition.Topic).Distinct()],
            Resets = [.. offsets.Select(offset => new QueueReset(offset.Key, LogQueryKind.Offset, offset.Value))],
            ValidateOnly = offsets.Count == 0,
        };
        if (await coordinator.ChangeEmptyAsync(change, call) is { } error)
        {
            bool isOfGroup = error.Code != ErrorCode.OffsetOutOfRange;
            short code = isOfGroup ? ShareErrors.OfGroup(error) : KafkaErrors.CodeOf(error);
            (response.ErrorCode, response.ErrorMessage) = isOfGroup ? new AdminError(code, error.Message) : AdminError.None;
            foreach (Response.PartitionResult partition in response.Responses.SelectMany(t => t.Partitions).Where(p => p.ErrorCode == 0))
            {
                partition.ErrorCode = code;
                partition.ErrorMessage = error.Message;
            }
        }

        return response;
    }

    /// <summary>Adds the offsets of a topic's valid partitions, and returns the errors of the others.</summary>
    private Response.TopicResult Collect(Request.RequestedTopic requested, Caller caller, Dictionary<TopicPartition, long> offsets)
    {
        string name = requested.TopicName;
        BrokerError? denied = Permissions.CheckTopic(caller, name);
        TopicInfo? topic = denied is null ? cluster.Find(name) : null;
        var partitions = new List<Response.PartitionResult>();
        foreach (Request.RequestedPartition partition in requested.Partitions)
        {
            int index = partition.PartitionIndex;
            BrokerError? error = index >= 0 && index < topic?.PartitionCount ? null
                : denied ?? new BrokerError(ErrorCode.UnknownTopicOrPartition, $"there is no partition {index} of {ShownValue.Of(name)}");
            partitions.Add(new() { PartitionIndex = index, ErrorCode = KafkaErrors.CodeOf(error), ErrorMessage = error?.Message });
            if (error is null)
            {
                offsets[new TopicPartition(name, index)] = partition.StartOffset;
            }
        }

        return new() { TopicName = name, TopicId = topic?.Id.Value ?? default, Partitions = [.. partitions] };
    }
}
