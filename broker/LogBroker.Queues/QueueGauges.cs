using System.Diagnostics.Metrics;
using System.Text.Json;
using QueueCounts = LogBroker.Protocol.Peer.V1.QueuePeerResponse.Types.Counts;

namespace LogBroker.Queues;

/// <summary>The gauges of the queues whose partitions this node leads. They read what each partition publishes once a second.</summary>
public sealed class QueueGauges(QueueNode node, QueueWorkers workers)
{
    private static readonly (string Label, Func<QueueCounts, long> Count)[] States =
    [
        ("ready", c => c.Ready), ("held", c => c.Held), ("waiting", c => c.Waiting), ("blocked_by_key", c => c.BlockedByKey),
        ("dead_lettering", c => c.DeadLettering),
    ];

    public IEnumerable<RetentionWait> RetentionWaits =>
        Partitions.Select(partition => partition.Monitor.RetentionWait).OfType<RetentionWait>();

    private IEnumerable<QueuePartition> Partitions => node.Cluster.Hosted
        .ReplicasOf(topic => node.Cluster.Queues.Reading(topic.Id).Any())
        .SelectMany(replica => ReplicaQueues.Of(replica)?.Partitions ?? []);

    private IEnumerable<IGrouping<string, QueuePartitionStatus>> Queues => Partitions
        .Where(partition => partition.Monitor.Published is not null)
        .GroupBy(partition => partition.Key.Queue, partition => partition.Monitor.Published!);

    internal void Observe(Meter meter)
    {
        meter.CreateObservableGauge(
            "logbroker_queue_records", () => Queues.SelectMany(Records), null,
            "Unfinished records, by queue and state: ready, held, waiting, blocked_by_key or dead_lettering.");
        meter.CreateObservableGauge(
            "logbroker_queue_oldest_ready_seconds",
            () => Queues.Select(queue => Of(queue.Key, queue.Max(p => p.Counts?.OldestReadyAgeMs ?? 0) / 1000)), "s",
            "How long the next ready record has been due, by queue.");
        meter.CreateObservableGauge(
            "logbroker_queue_oldest_unfinished_seconds",
            () => Queues.Select(queue => Of(queue.Key, queue.Max(p => p.Counts?.OldestUnfinishedAgeMs ?? 0) / 1000)), "s",
            "The age of the oldest unfinished record, by queue.");
        meter.CreateObservableGauge(
            "logbroker_queue_retention_waiting_partitions",
            () => Partitions.GroupBy(p => p.Key.Queue, p => p.Monitor.RetentionWait).SelectMany(Waiting), null,
            "Partitions that keep an unfinished record beyond their time limit, by queue and reason: overdue or scheduled.");
        meter.CreateObservableGauge(
            "logbroker_queue_workers", () => Queues.Select(queue => Of(queue.Key, workers.Of(queue.Key).Length)), null,
            "Workers that are connected to this node, by queue.");
        meter.CreateObservableGauge(
            "logbroker_queue_blocked_partitions", () => Queues.SelectMany(Blocked), null,
            "Partitions that do not deliver, by queue and reason: no_worker, lock_limit, key, memory, dead_letter_topic, "
            + "open_transaction, coordinator or leader.");
        meter.CreateObservableGauge(
            "logbroker_queue_memory_bytes", () => node.MemoryBytes, "By",
            "Memory for the state of unfinished records, which Queues:MemoryMax limits.");
    }

    private static Measurement<long> Of(string queue, long value) => new(value, new KeyValuePair<string, object?>("queue", queue));

    private static Measurement<long> Of(string queue, long value, string label, string text) =>
        new(value, new KeyValuePair<string, object?>("queue", queue), new KeyValuePair<string, object?>(label, text));

    private static IEnumerable<Measurement<long>> Records(IGrouping<string, QueuePartitionStatus> queue) =>
        States.Select(state => Of(queue.Key, queue.Select(p => p.Counts).OfType<QueueCounts>().Sum(state.Count), "state", state.Label));

    private static IEnumerable<Measurement<long>> Waiting(IGrouping<string, RetentionWait?> queue) =>
    [
        Of(queue.Key, queue.Count(wait => wait is { IsScheduled: false }), "reason", "overdue"),
        Of(queue.Key, queue.Count(wait => wait is { IsScheduled: true }), "reason", "scheduled"),
    ];

    private IEnumerable<Measurement<long>> Blocked(IGrouping<string, QueuePartitionStatus> queue)
    {
        int connected = workers.Of(queue.Key).Length;
        QueueBlocker[] blockers = [.. queue.Select(status => PartitionMonitor.WithWorkers(status, connected).Blocker)];
        return Enum.GetValues<QueueBlocker>().Except([QueueBlocker.None]).Select(reason =>
            Of(queue.Key, blockers.Count(b => b == reason), "reason", JsonNamingPolicy.SnakeCaseLower.ConvertName(reason.ToString())));
    }
}
