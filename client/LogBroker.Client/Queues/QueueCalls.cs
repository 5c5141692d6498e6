using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>The administrative methods of the Queues service, and their responses in the client's own types.</summary>
internal static class QueueCalls
{
    public static readonly Method<CreateQueueRequest, QueueMetadata> Create =
        Unary("CreateQueue", CreateQueueRequest.Parser, QueueMetadata.Parser);

    public static readonly Method<GetQueueRequest, QueueMetadata> Get = Unary("GetQueue", GetQueueRequest.Parser, QueueMetadata.Parser);

    public static readonly Method<UpdateQueueRequest, QueueMetadata> Update =
        Unary("UpdateQueue", UpdateQueueRequest.Parser, QueueMetadata.Parser);

    public static readonly Method<DeleteQueueRequest, DeleteQueueResponse> Delete =
        Unary("DeleteQueue", DeleteQueueRequest.Parser, DeleteQueueResponse.Parser);

    public static readonly Method<ListQueuesRequest, ListQueuesResponse> List =
        Unary("ListQueues", ListQueuesRequest.Parser, ListQueuesResponse.Parser);

    public static readonly Method<DescribeQueueRequest, DescribedQueue> Describe =
        Unary("DescribeQueue", DescribeQueueRequest.Parser, DescribedQueue.Parser);

    public static readonly Method<ResetQueueRequest, ResetQueueResponse> Reset =
        Unary("ResetQueue", ResetQueueRequest.Parser, ResetQueueResponse.Parser);

    public static readonly Method<RedriveRequest, RedriveResponse> Redrive =
        Unary("Redrive", RedriveRequest.Parser, RedriveResponse.Parser);

    public static readonly Method<ListEntriesRequest, ListEntriesResponse> ListEntries =
        Unary("ListEntries", ListEntriesRequest.Parser, ListEntriesResponse.Parser);

    public static QueueDefinition DefinitionOf(QueueMetadata queue) =>
        new(queue.Name, [.. queue.Topics], [.. queue.Settings.Select(static s => new QueueSetting(s.Key, s.Value, s.IsDefault))]);

    public static QueueDescription DescriptionOf(DescribedQueue queue) => new(
        DefinitionOf(queue.Queue),
        [.. queue.Partitions.Select(PartitionOf)],
        [.. queue.Workers.Select(static w => new QueueWorkerDescription(w.Id, w.Protocol, w.ClientId, w.Host, w.Held))]);

    public static QueueEntry EntryOf(ListEntriesResponse.Types.Entry entry) => new(
        entry.Offset, (QueueRecordState)entry.State, entry.Failures, entry.DueMs == 0 ? null : RecordTime.Of(entry.DueMs), entry.WorkerId);

    private static QueuePartitionDescription PartitionOf(DescribedQueue.Types.Partition p) => new(
        p.Topic, p.Partition_, p.LeaderNodeId, (QueueBlockReason)p.Blocker, p.Detail,
        p.Counts?.Start ?? -1, p.Counts?.Cursor ?? -1, p.Counts?.End ?? -1,
        p.Counts is not { } c ? null : new QueueRecordCounts
        {
            Ready = c.Ready,
            Held = c.Held,
            Waiting = c.Waiting,
            BlockedByKey = c.BlockedByKey,
            DeadLettering = c.DeadLettering,
            Accepted = c.Accepted,
            Dead = c.Dead,
            Expired = c.Expired,
            InvalidSchedules = c.InvalidSchedules,
            OldestReadyAge = RecordTime.Of(c.OldestReadyAgeMs) - DateTimeOffset.UnixEpoch,
        });

    private static Method<TRequest, TResponse> Unary<TRequest, TResponse>(
        string name, MessageParser<TRequest> requests, MessageParser<TResponse> responses)
        where TRequest : IMessage<TRequest>
        where TResponse : IMessage<TResponse> => Method.Create(MethodType.Unary, ServiceNames.Queues, name, requests, responses);
}
