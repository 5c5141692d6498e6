using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Converts the responses of the Queues service to the client's own types.</summary>
internal static class QueueResponses
{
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
            Unexamined = c.Unexamined,
            Held = c.Held,
            Waiting = c.Waiting,
            BlockedByKey = c.BlockedByKey,
            DeadLettering = c.DeadLettering,
            Accepted = c.Accepted,
            Dead = c.Dead,
            Cancelled = c.Cancelled,
            Expired = c.Expired,
            Filtered = c.Filtered,
            InvalidSchedules = c.InvalidSchedules,
            OldestReadyAge = RecordTime.Of(c.OldestReadyAgeMs) - DateTimeOffset.UnixEpoch,
            OldestUnfinishedAge = RecordTime.Of(c.OldestUnfinishedAgeMs) - DateTimeOffset.UnixEpoch,
        });
}
