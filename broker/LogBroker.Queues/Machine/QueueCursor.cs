using LogBroker.Protocol;
using ParkedKey = LogBroker.Protocol.Peer.V1.QueueHead.Types.ParkedKey;

namespace LogBroker.Queues;

/// <summary>
/// Keeps the entries in step with the log: adds those of scanned records, and removes those of deleted records. Pure. Rule numbers refer
/// to docs/internals/queues.md.
/// </summary>
internal sealed class QueueCursor(QueueState state)
{
    private long _trimmedTo;

    public AppliedFilters Filters { get; } = new(state);

    /// <summary>Where to scan again for a parked key that is running out of entries; null if none is.</summary>
    public long? RescanFrom => state.Parked.Count == 0 ? null : state.Parked.Values
        .Where(parked => state.Order.BlockedCountOf(parked.Key) <= state.Settings.BlockedPerKeyMax / 2 || !state.Order.IsActive(parked.Key))
        .Min(parked => (long?)parked.From);

    /// <summary>Adds the records from the cursor up to <paramref name="next"/>, or as many as fit into the write.</summary>
    /// <param name="records">All deliverable records in that range.</param>
    /// <param name="next">The offset after the range.</param>
    /// <param name="epoch">The leader epoch of the range.</param>
    /// <param name="nowMs">The time up to which <see cref="DeliveryOrder.Wake"/> has offered all entries.</param>
    /// <param name="filter">The filter that the records have matched.</param>
    /// <param name="filtered">The number of records in the range that did not match it.</param>
    public void Advance(ReadOnlySpan<ScannedRecord> records, long next, Epoch epoch, long nowMs, string filter = "", int filtered = 0)
    {
        foreach (ScannedRecord record in records)
        {
            if (state.Cancelled.Contains(record.Offset))
            {
                continue;
            }

            if (record.DueMs == ScannedRecord.InvalidSchedule)
            {
                state.Head.InvalidSchedules++;
            }

            if (record.DueMs > nowMs && record.Failure is null)
            {
                AddScheduled(record);
            }
            else if (record.Key == 0 || !TryPark(record))
            {
                AddDue(record);
            }

            if (state.IsWriteHalfFull || (record.Failure is not null && state.IsDeadLetteringFull))
            {
                next = record.Offset + 1;
                filtered = record.FilteredBefore;
                break;
            }
        }

        Filters.OnAdvancing(filter);
        state.Head.Filtered += filtered;
        state.Head.Cursor = next;
        state.Head.CursorEpoch = epoch.Value;
        state.RequestWrite();
    }

    /// <summary>Gives entries to the records of parked keys in a range before the cursor (Q16).</summary>
    public void Rescan(ReadOnlySpan<ScannedRecord> records, long from, long next, long nowMs)
    {
        ParkedKey[] covered = [.. state.Parked.Values.Where(parked => parked.From >= from && parked.From <= next)];
        Dictionary<ulong, ParkedKey> filling = covered.ToDictionary(parked => parked.Key);
        foreach (ScannedRecord record in records)
        {
            // A record that has an entry was scheduled when the cursor passed it.
            if (filling.TryGetValue(record.Key, out ParkedKey? parked) && record.Offset >= parked.From
                && !state.Entries.Contains(record.Offset) && !state.Cancelled.Contains(record.Offset))
            {
                parked.From = record.Offset;
                if (state.IsWriteHalfFull || (record.Failure is not null && state.IsDeadLetteringFull)
                    || (HasEnoughEntries(record.Key) && state.Order.IsActive(record.Key)))
                {
                    filling.Remove(record.Key);
                    continue;
                }

                parked.From = record.Offset + 1;
                parked.Records--;
                Add(record, nowMs);
            }
        }

        foreach (ParkedKey parked in covered)
        {
            MoveParked(parked, filling.ContainsKey(parked.Key) ? next : parked.From);
        }
    }

    /// <summary>Gives a finished record a new entry, which does not expire (Q19).</summary>
    public RedriveOutcome Redrive(ScannedRecord record, long nowMs)
    {
        if (record.Offset < Math.Max(_trimmedTo, state.Head.DeletableBefore))
        {
            return RedriveOutcome.Gone;
        }

        if (record.Offset >= state.Head.Cursor || state.Entries.Contains(record.Offset) || IsParked(record)
            || state.Cancelled.Contains(record.Offset))
        {
            return RedriveOutcome.NotFinished;
        }

        Add(record with { DueMs = Math.Max(record.DueMs, nowMs), ExpiresMs = 0, Failure = null }, nowMs);
        return RedriveOutcome.Redriven;
    }

    /// <summary>Finishes a committed record that no worker holds (Q28).</summary>
    /// <param name="offset">Its offset.</param>
    /// <param name="key">The hash of its key; null if the log has no deliverable record there.</param>
    /// <param name="epoch">The leader epoch of the offset.</param>
    public CancelOutcome Cancel(long offset, ulong? key, Epoch epoch)
    {
        if (state.Cancelled.Contains(offset))
        {
            return CancelOutcome.Cancelled;
        }

        if (state.Entries.Contains(offset))
        {
            QueueEntry entry = state.Entries[offset];
            if (entry.State is QueueEntryState.Held or QueueEntryState.DeadLettering)
            {
                return entry.State == QueueEntryState.Held ? CancelOutcome.Held : CancelOutcome.Finished;
            }

            state.Remove(offset);
            state.Order.OnCancelled(offset, entry);
        }
        else if (key is null || (offset < state.Head.Cursor && !IsParked(new ScannedRecord(offset, key.Value, 0))))
        {
            return CancelOutcome.Finished;
        }
        else if (offset < state.Head.Cursor)
        {
            state.Parked[key.Value].Records--;
        }

        state.Cancelled.Add(offset);
        state.Head.Cancelled++;
        if (offset >= state.Head.CancelledEnd)
        {
            state.Head.CancelledEnd = offset + 1;
            state.Head.CancelledEpoch = epoch.Value;
        }

        return CancelOutcome.Cancelled;
    }

    /// <summary>Expires the records before the log start (Q20), but still writes their dead letters. Stops if the write is full.</summary>
    public void TrimBefore(long logStart, IReadOnlyList<OffsetGap> gaps)
    {
        while (!state.IsWriteHalfFull && state.Cancelled.TryRemoveFirstBefore(_trimmedTo))
        {
            state.RequestWrite();
        }

        if (logStart <= _trimmedTo)
        {
            return;
        }

        IEnumerable<long> expired =
            state.Entries.OffsetsFrom(0).TakeWhile(offset => offset < logStart).Where(offset => !state.DeadLettering.ContainsKey(offset));
        state.Head.Expired += Remove(expired);
        if (expired.Any())
        {
            return;
        }

        _trimmedTo = logStart;
        if (state.Head.Cursor < logStart)
        {
            state.Head.Expired +=
                gaps.RecordsBetween(state.Head.Cursor, logStart) - state.Cancelled.CountBetween(state.Head.Cursor, logStart);
            state.Head.Cursor = logStart;
            state.Head.CursorEpoch = Epoch.None.Value;
            state.RequestWrite();
        }

        foreach (ParkedKey parked in state.Parked.Values.Where(parked => parked.From < logStart).ToArray())
        {
            parked.LostRecords = true;
            MoveParked(parked, logStart);
        }
    }

    /// <summary>Makes the next <see cref="TrimBefore"/> look at all entries, because an import may have added older ones.</summary>
    public void TrimAgain() => _trimmedTo = 0;

    /// <summary>Forgets the records from an offset on, which the log has lost (Q7). Returns false if it needs another write.</summary>
    public bool TryTruncate(long end, Epoch epoch)
    {
        if (!TryTruncateCancelled(end, epoch))
        {
            return false;
        }

        if (end >= state.Head.Cursor)
        {
            return true;
        }

        state.Head.DeletableBefore = Math.Min(state.Head.DeletableBefore, end);
        Remove(state.Entries.OffsetsFrom(end));
        if (state.Head.Plan?.Offsets.Any(offset => offset >= end) == true)
        {
            state.Head.Plan = null;
        }

        if (state.Entries.OffsetsFrom(end).Any())
        {
            return false;
        }

        state.Head.Cursor = end;
        Filters.TruncateAt(end);
        state.Head.CursorEpoch = epoch.Value;
        foreach (var parked in state.Parked.Values.ToArray())
        {
            MoveParked(parked, parked.From);
        }

        state.RequestWrite();
        return true;
    }

    private bool TryTruncateCancelled(long end, Epoch epoch)
    {
        while (state.Cancelled.TryClearLastFrom(end))
        {
            if (state.IsWriteFull)
            {
                return false;
            }
        }

        if (state.Head.CancelledEnd > end)
        {
            state.Head.CancelledEnd = end;
            state.Head.CancelledEpoch = epoch.Value;
            state.RequestWrite();
        }

        return true;
    }

    private bool IsParked(ScannedRecord record) => record.Offset >= state.Parked.GetValueOrDefault(record.Key)?.From;

    private int Remove(IEnumerable<long> offsets)
    {
        int removed = 0;
        foreach (long offset in offsets.TakeWhile(_ => !state.IsWriteFull))
        {
            state.Remove(offset);
            removed++;
        }

        if (removed > 0)
        {
            state.Order.Rebuild();
        }

        return removed;
    }

    private bool HasEnoughEntries(ulong key) => state.Order.BlockedCountOf(key) >= state.Settings.BlockedPerKeyMax;

    private bool TryPark(ScannedRecord record)
    {
        if (!state.Parked.TryGetValue(record.Key, out ParkedKey? parked))
        {
            if (state.Parked.Count >= state.Settings.ParkedKeysMax || !HasEnoughEntries(record.Key))
            {
                return false;
            }

            state.Parked.Add(record.Key, parked = new ParkedKey { Key = record.Key, From = record.Offset });
        }

        parked.Records++;
        return true;
    }

    private void MoveParked(ParkedKey parked, long from)
    {
        parked.From = from;
        if (from >= state.Head.Cursor)
        {
            if (parked.LostRecords)
            {
                state.Head.Expired += Math.Max(0, parked.Records);
            }

            state.Parked.Remove(parked.Key);
        }

        state.Order.OnRescanned(parked.Key);
        state.RequestWrite();
    }

    private void Add(ScannedRecord record, long nowMs)
    {
        if (record.DueMs > nowMs && record.Failure is null)
        {
            AddScheduled(record);
        }
        else
        {
            AddDue(record);
        }
    }

    private void AddScheduled(ScannedRecord record)
    {
        state.Entries.Add(record.Offset, new() { State = QueueEntryState.Scheduled, Key = record.Key, DueMs = record.DueMs });
        state.SetExpiry(record.Offset, record.ExpiresMs);
        state.Order.Delay(record.Offset, record.DueMs);
    }

    private void AddDue(ScannedRecord record)
    {
        if (record.Failure is { } failure)
        {
            state.Entries.Add(record.Offset, new() { State = QueueEntryState.DeadLettering, Key = record.Key });
            state.AddFailure(record.Offset, failure);
            return;
        }

        state.Entries.Add(
            record.Offset,
            new() { State = QueueEntryState.Ready, Key = record.Key, DueMs = record.DueMs, ContinuesBatch = record.ContinuesBatch });
        state.SetExpiry(record.Offset, record.ExpiresMs);
        state.Order.Offer(record.Offset);
    }
}
