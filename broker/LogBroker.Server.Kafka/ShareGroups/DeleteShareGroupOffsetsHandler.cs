using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Server.Security;
using Request = LogBroker.Kafka.DeleteShareGroupOffsetsRequest;
using Response = LogBroker.Kafka.DeleteShareGroupOffsetsResponse;

namespace LogBroker.Server.Kafka;

/// <summary>DeleteShareGroupOffsets: removes topics, with their state, from the queue of an empty share group.</summary>
internal sealed class DeleteShareGroupOffsetsHandler(KafkaCluster cluster, ShareGroupCoordinator coordinator)
    : KafkaHandler<Request, Response>(KafkaApi.DeleteShareGroupOffsets, Request.VersionMin, Request.VersionMax)
{
    protected override async ValueTask<Response?> RespondAsync(Request request, KafkaCall call)
    {
        BrokerError? error = Permissions.CheckGroup(call.Caller, request.GroupId);
        Response.TopicResult[] topics = error is not null ? []
            : [.. request.Topics.Select(topic => topic.TopicName).Distinct().Select(name => Check(request.GroupId, name, call.Caller))];
        var change = new QueueChange(request.GroupId, QueueChangeMode.Update)
        {
            RemoveTopics = [.. topics.Where(topic => topic.ErrorCode == 0).Select(topic => topic.TopicName)],
        };
        error ??= await coordinator.ChangeEmptyAsync(change with { ValidateOnly = change.RemoveTopics.Count == 0 }, call);
        return new Response
        {
            ErrorCode = ShareErrors.OfGroup(error),
            ErrorMessage = error?.Message,
            Responses = Array.FindAll(topics, topic => error is null || topic.ErrorCode != 0),
        };
    }

    private Response.TopicResult Check(string group, string name, Caller caller)
    {
        BrokerError? error = Permissions.CheckTopic(caller, name);
        if (error is null && cluster.Find(name) is { Id: var id } && cluster.Broker.Queues.Find(group)?.Topics.Any(t => t.Id == id) == true)
        {
            return new() { TopicName = name, TopicId = id.Value };
        }

        error ??= new BrokerError(ErrorCode.UnknownTopicOrPartition, $"the group has no offsets of topic {ShownValue.Of(name)}");
        return new() { TopicName = name, ErrorCode = KafkaErrors.CodeOf(error), ErrorMessage = error.Message };
    }
}
