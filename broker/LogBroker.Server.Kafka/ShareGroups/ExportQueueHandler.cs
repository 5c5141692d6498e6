using Google.Protobuf;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using Request = LogBroker.Kafka.ExportQueueRequest;
using Response = LogBroker.Kafka.ExportQueueResponse;

namespace LogBroker.Server.Kafka;

/// <summary>ExportQueue, which Kafka does not have: one part of a queue's state in one partition, for a planned promotion.</summary>
internal sealed class ExportQueueHandler(IBroker broker)
    : KafkaHandler<Request, Response>(KafkaApi.ExportQueue, Request.VersionMin, Request.VersionMax)
{
    protected override async ValueTask<Response?> RespondAsync(Request request, KafkaCall call)
    {
        var partition = new TopicPartition(request.Topic, request.PartitionIndex);
        Result<QueueStatePart> part = Permissions.CheckGroup(call.Caller, request.Queue)
            ?? Permissions.CheckTopic(call.Caller, request.Topic)
            ?? await broker.Queues.Export(request.Queue, partition, Math.Max(0, request.From), call.Aborted);
        return part.IsOk
            ? new Response { StateVersion = (long)part.Value.Version, Next = part.Value.Next, Part = part.Value.ToByteArray() }
            : new Response { ErrorCode = ShareErrors.OfGroup(part.Error), ErrorMessage = part.Error.Message, Part = [] };
    }
}
