using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Writes a group's committed offsets, and delays fetches of offsets that a transaction may still change. A pending offset is one that an
/// open transaction has stored. T-numbers are rules in docs/internals/transactions.md. Used only from the partition's loop.
/// </summary>
internal sealed class OffsetWriter(LocalNode self, GroupSettings settings, CoordinatorRuntime runtime, ServedGroups groups)
{
    private List<(long DeadlineMs, Action Retry)> _fetches = [];

    /// <summary>Writes offsets, or tombstones for null entries. They replace pending offsets: the later commit wins (T24).</summary>
    public void Write(
        CoordinatedGroup group, List<(TopicPartition Partition, CommittedEntry? Entry)> entries, Action<BrokerError?>? response) =>
        Write(group, entries, group.PendingOffsets.IsEmpty ? [] : [.. entries.SelectMany(e => group.PendingOffsets.Of(e.Partition))],
            response);

    /// <summary>Writes offsets and removes pending ones, atomically. The offsets take effect when they are committed.</summary>
    public void Write(
        CoordinatedGroup group, List<(TopicPartition Partition, CommittedEntry? Entry)> entries, PendingOffset[] removed,
        Action<BrokerError?>? response)
    {
        entries = entries.ConvertAll(e => (e.Partition, WithPartitionCount(e.Entry)));
        RecordToWrite[] records =
        [
            .. entries.Select(e => new RecordToWrite(
                OffsetRecord.Key(group.Id, e.Partition), e.Entry is null ? null : OffsetRecord.Value(e.Entry))),
            .. removed.Select(offset => offset.Tombstone(group.Id)),
        ];
        if (TryWrite(group, records, response, () => Apply(group, entries, removed.Length)))
        {
            foreach (PendingOffset offset in removed)
            {
                group.PendingOffsets.Remove(offset);
            }

            group.PendingOffsets.UncommittedRemovals += removed.Length;
        }
    }

    /// <summary>
    /// Deletes all records of a group that has no pending changes. New requests see it as gone immediately, and their records are written
    /// after the tombstones.
    /// </summary>
    public void RemoveGroup(CoordinatedGroup group, Action<BrokerError?>? response)
    {
        RecordToWrite[] records =
        [
            .. group.Offsets.Keys.Select(p => new RecordToWrite(OffsetRecord.Key(group.Id, p), null)),
            .. group.PendingOffsets.All.Select(offset => offset.Tombstone(group.Id)),
            .. group.Tombstones(),
        ];
        var change = new CoordinatorWrite(group, records)
        {
            Callback = response,
            DeadlineMs = response is null ? long.MaxValue : self.MonotonicMs + settings.CommitMsMax,
        };
        if (records.Length == 0)
        {
            change.Complete(null);
        }
        else if (runtime.Writer.Write(change) is { } error)
        {
            change.Complete(error);
            return;
        }

        groups.Remove(group);
        runtime.HasUnpublishedChanges = true;
    }

    /// <summary>Queues a change of a group. Returns false, and responds, if it is too large.</summary>
    public bool TryWrite(CoordinatedGroup group, RecordToWrite[] records, Action<BrokerError?>? response, Action? apply = null)
    {
        var change = new CoordinatorWrite(group, records)
        {
            Callback = response,
            DeadlineMs = response is null ? long.MaxValue : self.MonotonicMs + settings.CommitMsMax,
            Apply = apply,
        };
        BrokerError? error = runtime.Writer.Write(change);
        if (error is not null)
        {
            change.Complete(error);
            groups.RemoveIfUnused(group);
        }

        return error is null;
    }

    /// <summary>Runs a fetch again once pending offsets were removed, at a deadline, or when the coordinator is unloaded.</summary>
    public void RetryLater(long deadlineMs, Action retry)
    {
        _fetches.Add((deadlineMs, retry));
        runtime.WakeAt(deadlineMs);
    }

    public void CheckTimers(long nowMs)
    {
        if (_fetches.Exists(fetch => nowMs >= fetch.DeadlineMs))
        {
            RetryFetches();
        }

        foreach (var fetch in _fetches)
        {
            runtime.WakeAt(fetch.DeadlineMs);
        }
    }

    public void RetryFetches()
    {
        List<(long, Action Retry)> fetches = _fetches;
        _fetches = [];
        foreach (var fetch in fetches)
        {
            fetch.Retry();
        }
    }

    private CommittedEntry? WithPartitionCount(CommittedEntry? entry) =>
        entry is { PartitionCount: 0 } ? groups.WithPartitionCount(entry) : entry;

    private void Apply(CoordinatedGroup group, List<(TopicPartition Partition, CommittedEntry? Entry)> entries, int removed)
    {
        foreach ((TopicPartition partition, CommittedEntry? entry) in entries)
        {
            if (entry is null)
            {
                group.Offsets.Remove(partition);
            }
            else
            {
                group.Offsets[partition] = entry;
            }
        }

        group.PendingOffsets.UncommittedRemovals -= removed;
        if (removed > 0 && group.PendingOffsets.UncommittedRemovals == 0 && _fetches.Count > 0)
        {
            RetryFetches();
        }
    }
}
