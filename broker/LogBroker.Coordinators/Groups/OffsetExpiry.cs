using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Deletes the offsets of deleted topics, expired offsets, and groups that have nothing left. Used only from the partition's loop, except
/// for <see cref="RequestCheck"/>.
/// </summary>
internal sealed class OffsetExpiry(LocalNode self, CoordinatorRuntime runtime, ServedGroups groups, OffsetWriter writer)
{
    /// <summary>After this time, an unused offset leaves the metrics, and an empty group without offsets or a filter is removed.</summary>
    public const long AbandonedAfterMs = 7 * TimeSpan.MillisecondsPerDay;

    /// <summary>Runs the periodic check. Thread-safe.</summary>
    public void RequestCheck() => runtime.Post(() =>
    {
        if (runtime.IsServing)
        {
            DeleteExpired();
            FindAbandoned();
        }
    });

    public void DeleteOfDeletedTopics()
    {
        Func<CommittedEntry, bool> isOfDeletedTopic = entry => groups.IsDeleted(entry.Topic);
        foreach (CoordinatedGroup group in groups.All.Where(group => group.Offsets.Values.Any(isOfDeletedTopic)).ToArray())
        {
            Delete(group, [.. group.Offsets.Where(offset => isOfDeletedTopic(offset.Value)).Select(offset => offset.Key)]);
        }
    }

    /// <summary>Takes the groups that have not been used for a long time out of the timers and the metrics.</summary>
    public void FindAbandoned()
    {
        long beforeMs = self.WallClockMs - AbandonedAfterMs;
        foreach (CoordinatedGroup group in groups.Active.ToArray())
        {
            if (group.IsIdle && group.EmptySinceMs <= beforeMs && group.OffsetsUnusedSince(beforeMs).Count() == group.Offsets.Count)
            {
                groups.MarkAbandoned(group);
            }
        }

        runtime.HasUnpublishedChanges = true;
    }

    /// <summary>An offset that an open transaction may replace does not expire.</summary>
    private void DeleteExpired()
    {
        long nowMs = self.DeletionClockMs;
        long beforeMs = self.Defaults.OffsetsRetentionMs < 0 ? long.MinValue : nowMs - self.Defaults.OffsetsRetentionMs;
        foreach (CoordinatedGroup group in groups.All.ToArray())
        {
            TopicPartition[] due =
            [
                .. group.Offsets.Where(offset => groups.IsDeleted(offset.Value.Topic)).Select(offset => offset.Key)
                    .Union(group.OffsetsUnusedSince(beforeMs)).Where(partition => group.PendingOffsets.Of(partition).Count == 0),
            ];
            bool hasExpired = group.EmptySinceMs <= beforeMs
                || (group.Machine.Filter.Length == 0 && group.EmptySinceMs <= nowMs - AbandonedAfterMs);
            if (hasExpired && due.Length == group.Offsets.Count
                && group is { MembersCount: 0, Pending.Count: 0, PendingOffsets.IsEmpty: true })
            {
                writer.RemoveGroup(group, response: null);
            }
            else
            {
                Delete(group, due);
            }
        }
    }

    /// <summary>Keeps the offsets that an uncommitted write replaces.</summary>
    private void Delete(CoordinatedGroup group, TopicPartition[] partitions)
    {
        if (partitions.Length > 0 && group.Pending.Count > 0)
        {
            IReadOnlySet<byte[]> beingWritten = group.PendingKeys();
            partitions = Array.FindAll(partitions, partition => !beingWritten.Contains(OffsetRecord.Key(group.Id, partition)));
        }

        if (partitions.Length > 0)
        {
            writer.Write(group, [.. partitions.Select(partition => (partition, (CommittedEntry?)null))], response: null);
        }
    }
}
