using LogBroker.Metadata;
using LogBroker.Queues;
using LogBroker.Server.Security;
using Described = LogBroker.Protocol.V1.DescribedQueue.Types;
using QueueCounts = LogBroker.Protocol.Peer.V1.QueuePeerResponse.Types.Counts;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.Server.GrpcApi;

/// <summary>Converts descriptions of queues to messages, without the topics that the caller may not describe.</summary>
internal static class QueueMessages
{
    public static Wire.QueueMetadata ToMessage(QueueInfo queue, TopicCatalog topics, Caller caller) => new()
    {
        Name = queue.Name,
        Topics = { QueuePermissions.TopicsOf(queue, topics).Where(caller.MayDescribeTopic) },
        Settings =
        {
            caller.VisibleSettings(queue)
                .Select(key => new Wire.QueueMetadata.Types.Setting
                {
                    Key = key.Name,
                    Value = queue.Overrides.GetValueOrDefault(key.Name, key.Default),
                    IsDefault = !queue.Overrides.ContainsKey(key.Name),
                }),
        },
    };

    public static Wire.DescribedQueue ToMessage(QueueStatus status, TopicCatalog topics, Caller caller) => new()
    {
        Queue = ToMessage(status.Queue, topics, caller),
        Partitions =
        {
            status.Partitions.Where(p => caller.MayDescribeTopic(p.Partition.Topic)).Select(p => new Described.Partition
            {
                Topic = p.Partition.Topic,
                Partition_ = p.Partition.Partition,
                LeaderNodeId = p.Leader.Value,
                Blocker = (Described.Blocker)p.Blocker,
                Detail = p.Blocker != QueueBlocker.DeadLetterTopic || caller.SeesDeadLetterTopic(status.Queue)
                    ? p.Detail
                    : "dead letters cannot be written; the cause is shown to users who may describe the dead-letter topic",
                Counts = p.Counts is null ? null : ToMessage(p.Counts),
            }),
        },
        Workers = { status.Workers.Select(ToMessage) },
    };

    public static Wire.ListEntriesResponse.Types.Entry ToMessage(QueueEntryInfo entry) => new()
    {
        Offset = entry.Offset,
        State = (Wire.ListEntriesResponse.Types.State)entry.State,
        Failures = entry.Failures,
        DueMs = entry.DueMs,
        WorkerId = entry.Worker,
    };

    private static Described.Worker ToMessage(WorkerStatus status) => new()
    {
        Id = status.Worker.Id,
        Protocol = status.Worker.Protocol == WorkerProtocol.Kafka ? "kafka" : "grpc",
        ClientId = status.Worker.ClientId,
        Host = status.Worker.Host,
        Held = status.Held,
    };

    private static Described.Counts ToMessage(QueueCounts counts) => new()
    {
        Start = counts.Start,
        Cursor = counts.Cursor,
        End = counts.End,
        Ready = counts.Ready,
        Held = counts.Held,
        Waiting = counts.Waiting,
        BlockedByKey = counts.BlockedByKey,
        DeadLettering = counts.DeadLettering,
        Accepted = counts.Accepted,
        Dead = counts.Dead,
        Expired = counts.Expired,
        Filtered = counts.Filtered,
        InvalidSchedules = counts.InvalidSchedules,
        OldestReadyAgeMs = counts.OldestReadyAgeMs,
        Cancelled = counts.Cancelled,
        Unexamined = counts.Unexamined,
        OldestUnfinishedAgeMs = counts.OldestUnfinishedAgeMs,
    };
}
