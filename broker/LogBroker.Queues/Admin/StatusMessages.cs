using LogBroker.Protocol;
using Wire = LogBroker.Protocol.Peer.V1.QueuePeerResponse.Types;

namespace LogBroker.Queues;

/// <summary>Converts descriptions of queues to and from the messages between nodes. Pure.</summary>
internal static class StatusMessages
{
    public static Wire.Worker ToWire(WorkerIdentity worker) =>
        new() { Queue = worker.Queue, Id = worker.Id, Protocol = (int)worker.Protocol, ClientId = worker.ClientId, Host = worker.Host };

    public static WorkerIdentity FromWire(Wire.Worker worker) =>
        new(worker.Queue, worker.Id, (WorkerProtocol)worker.Protocol, worker.ClientId, worker.Host);

    public static QueueEntryInfo FromWire(Wire.Entry entry) =>
        new(entry.Offset, (QueueEntryState)entry.State, entry.Failures, entry.DueMs, entry.Worker);

    public static Wire.PartitionStatus ToWire(string queue, QueuePartitionStatus status) => new()
    {
        Queue = queue,
        Topic = status.Partition.Topic,
        Partition = status.Partition.Partition,
        Leader = status.Leader.Value,
        Blocker = (int)status.Blocker,
        Detail = status.Detail,
        Counts = status.Counts,
    };

    public static QueuePartitionStatus FromWire(Wire.PartitionStatus status) => new(
        new TopicPartition(status.Topic, status.Partition), new NodeId(status.Leader), (QueueBlocker)status.Blocker, status.Detail,
        status.Counts);
}
