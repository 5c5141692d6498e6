using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using Wire = LogBroker.Protocol.Peer.V1.QueuePeerResponse.Types;

namespace LogBroker.Queues;

/// <summary>
/// Describes queues: each node reports the partitions that it leads and its workers, and one node merges them. Thread-safe.
/// </summary>
internal sealed class QueueDescriber(QueueNode node, AdminCalls calls, QueueWorkers workers)
{
    private const int PartitionsPerRequest = 2_000;

    /// <summary>Implements <see cref="IQueues.Describe"/>.</summary>
    public async Task<IReadOnlyList<QueueStatus>> Describe(IReadOnlyList<string> names)
    {
        var described = new List<QueueStatus>();
        IEnumerable<QueueInfo> queues = names.Distinct().Select(node.Cluster.Queues.Find).OfType<QueueInfo>().Where(queue => queue.Exists);
        int partitionsMax = queues.Select(queue => node.Cluster.PartitionsOf(queue).Count()).Append(1).Max();
        foreach (QueueInfo[] chunk in queues.Chunk(Math.Max(1, PartitionsPerRequest / partitionsMax)))
        {
            var request = new QueuePeerRequest
            {
                MetadataOffset = chunk.Max(queue => queue.Version) + 1,
                Describe = new() { Queues = { chunk.Select(queue => queue.Name) } },
            };
            Result<QueuePeerResponse>[] responses =
                await Waiting.All([.. calls.ReachableNodes.Select(member => node.Calls.Call(member, request, AdminCalls.QueryTimeoutMs))]);
            QueuePeerResponse[] reports = [.. responses.Where(response => response.IsOk).Select(response => response.Value)];
            ILookup<string, Wire.PartitionStatus> partitions = reports.SelectMany(report => report.Partitions).ToLookup(p => p.Queue);
            ILookup<string, Wire.Worker> connected = reports.SelectMany(report => report.Workers).ToLookup(worker => worker.Queue);
            described.AddRange(chunk.Select(queue => Merge(queue, partitions[queue.Name], connected[queue.Name])));
        }

        return described;
    }

    /// <summary>Reports this node's part of some queues. A partition that is loading its state is awaited, unless that is stuck.</summary>
    public void Report(IEnumerable<string> queues, Action<QueuePeerResponse> respond)
    {
        var report = new QueuePeerResponse();
        int pending = 1;
        foreach (string queue in queues)
        {
            (Holder Holder, Wire.Worker Row)[] rows = [.. workers.Of(queue).Select(w => (w.Holder, StatusMessages.ToWire(w.Identity)))];
            report.Workers.Add(rows.Select(worker => worker.Row));
            foreach ((_, HostedPartition hosted) in node.Cluster.PartitionsOf(node.Cluster.Queues.Find(queue)))
            {
                if (hosted.Replica is { AdvertisedView.Serves: true } replica)
                {
                    Interlocked.Increment(ref pending);
                    ReplicaQueues.Inspect(replica, queue, found => OnReported(found.IsOk ? found.Value : null, rows));
                }
            }
        }

        OnReported(null, []);

        void OnReported(QueuePartition? partition, (Holder Holder, Wire.Worker Row)[] rows)
        {
            if (partition is not null)
            {
                Wire.PartitionStatus status = StatusMessages.ToWire(partition.Key.Queue, partition.Monitor.Describe());
                lock (report)
                {
                    report.Partitions.Add(status);
                    foreach (var worker in rows)
                    {
                        worker.Row.Held += partition.Machine?.State.Locks.CountOf(worker.Holder).Held ?? 0;
                    }
                }
            }

            if (Interlocked.Decrement(ref pending) == 0)
            {
                respond(report);
            }
        }
    }

    private QueueStatus Merge(QueueInfo queue, IEnumerable<Wire.PartitionStatus> partitions, IEnumerable<Wire.Worker> sessions)
    {
        WorkerStatus[] connected =
        [
            .. sessions.GroupBy(worker => (worker.Id, worker.Protocol)).OrderBy(same => same.Key.Id, StringComparer.Ordinal)
                .Select(same => new WorkerStatus(StatusMessages.FromWire(same.First()), same.Sum(worker => worker.Held))),
        ];
        ILookup<TopicPartition, QueuePartitionStatus> reported = partitions.Select(StatusMessages.FromWire).ToLookup(p => p.Partition);
        QueuePartitionStatus StatusOf(TopicPartition name, NodeId leader) =>
            reported[name].MaxBy(status => status.Leader == leader) is { } status
                ? PartitionMonitor.WithWorkers(status, connected.Length)
                : new(name, leader, QueueBlocker.Leader, "the partition has no leader that responds; check the cluster's health", null);
        return new QueueStatus(queue, [.. node.Cluster.PartitionsOf(queue).Select(p => StatusOf(p.Name, p.Partition.Leader))], connected);
    }
}
