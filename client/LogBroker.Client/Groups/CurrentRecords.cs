using System.Runtime.InteropServices;

namespace LogBroker.Client;

/// <summary>
/// The record or batch that the caller is processing. It counts as processed when the caller requests more. Shares the lock of
/// <see cref="OwnedPartitions"/>; methods take it themselves unless documented otherwise.
/// </summary>
internal sealed class CurrentRecords(Lock gate, OwnedCursors reading)
{
    /// <summary>The partition of the current record, when records are returned one by one.</summary>
    private HeldPartition? _record;
    private long _recordNext;
    private int _recordEpoch;

    /// <summary>The end of the current batch in each partition.</summary>
    private readonly Dictionary<HeldPartition, (long Next, int LeaderEpoch)> _batch = [];

    /// <summary>The batch that is being collected. The caller has not seen it, so it is never marked as processed.</summary>
    private readonly Dictionary<HeldPartition, (long Next, int LeaderEpoch)> _collecting = [];

    /// <summary>The entry of <see cref="_collecting"/> that the last record replaced, or null. <see cref="PutBack"/> restores it.</summary>
    private (long Next, int LeaderEpoch)? _previousEnd;
    private TaskCompletionSource? _freed;

    /// <summary>True if the caller has, or is about to get, a record of this partition. Called under the lock.</summary>
    public bool Has(HeldPartition held) => _record == held || _batch.ContainsKey(held) || _collecting.ContainsKey(held);

    /// <summary>True if the batch that is being collected has a record of this partition. Called under the lock.</summary>
    public bool IsCollecting(HeldPartition held) => _collecting.ContainsKey(held);

    /// <summary>Makes a record current and marks the previous one as processed. False if its cursor was stopped or replaced.</summary>
    public bool TryDeliver(PartitionCursor cursor, long next, int leaderEpoch, long timestampMs)
    {
        lock (gate)
        {
            HeldPartition held = cursor.Held!;
            if (held.Cursor != cursor)
            {
                return false;
            }

            if (_record is not null || _batch.Count > 0)
            {
                MarkProcessedAndClear();
            }

            held.Unfinished?.Add(next - 1, timestampMs, leaderEpoch);
            held.IsAtLookedUpStart = false;
            _record = held;
            _recordNext = next;
            _recordEpoch = leaderEpoch;
            held.Position = next;
            cursor.Next = next;
            return true;
        }
    }

    /// <summary>Adds a record to the batch that is being collected. False if its cursor was stopped or replaced.</summary>
    public bool TryCollect(PartitionCursor cursor, long next, int leaderEpoch, long timestampMs)
    {
        lock (gate)
        {
            HeldPartition held = cursor.Held!;
            if (held.Cursor != cursor)
            {
                return false;
            }

            ref (long, int) end = ref CollectionsMarshal.GetValueRefOrAddDefault(_collecting, held, out bool isKnown);
            _previousEnd = isKnown ? end : null;
            end = (next, leaderEpoch);
            held.Unfinished?.Add(next - 1, timestampMs, leaderEpoch);
            held.IsAtLookedUpStart = false;
            held.Position = next;
            cursor.Next = next;
            return true;
        }
    }

    /// <summary>Moves past a record that was marked as done before its partition was read again. False for any other record.</summary>
    public bool TryPassFinished(PartitionCursor cursor, long offset, int leaderEpoch)
    {
        lock (gate)
        {
            HeldPartition held = cursor.Held!;
            if (held.Cursor != cursor || held.FinishedBefore is not { } finished)
            {
                return false;
            }

            if (leaderEpoch > finished.LeaderEpoch)
            {
                held.FinishedBefore = FinishedOffsets.None;
                return false;
            }

            bool isFinished = finished.Contains(offset);
            if (isFinished)
            {
                MovePast(cursor, offset + 1, leaderEpoch);
            }

            return isFinished;
        }
    }

    /// <summary>
    /// Moves past offsets that the caller does not get: markers, and aborted, filtered or deleted records. If the caller still has an
    /// earlier record of the partition, they count as processed together with it.
    /// </summary>
    public void MovePast(PartitionCursor cursor, long next, int leaderEpoch)
    {
        lock (gate)
        {
            HeldPartition held = cursor.Held!;
            if (held.Cursor != cursor || next <= held.Position)
            {
                return;
            }

            // Nothing was returned since the last commit, so no transaction has anything to repeat or to lose.
            if (held.RewindTo == held.Position)
            {
                held.RewindTo = next;
            }

            held.Position = next;
            cursor.Next = next;
            if (_collecting.ContainsKey(held))
            {
                _collecting[held] = (next, leaderEpoch);
            }
            else if (_batch.ContainsKey(held))
            {
                _batch[held] = (next, leaderEpoch);
            }
            else if (_record == held)
            {
                _recordNext = next;
                _recordEpoch = leaderEpoch;
            }
            else
            {
                MarkProcessed(held, next, leaderEpoch);
            }
        }
    }

    public bool HasCollected
    {
        get
        {
            lock (gate)
            {
                return _collecting.Count > 0;
            }
        }
    }

    /// <summary>Removes the last record from the collected batch, which makes it the next record of its partition again.</summary>
    public void PutBack(PartitionCursor cursor, long offset)
    {
        lock (gate)
        {
            HeldPartition held = cursor.Held!;
            if (!_collecting.Remove(held))
            {
                // A seek has moved the partition since.
                return;
            }

            if (_previousEnd is { } end)
            {
                _collecting[held] = end;
            }

            held.Unfinished?.RemoveFrom(offset);
            held.Position = offset;
            cursor.Next = offset;
            if (held.Cursor != cursor)
            {
                reading.Restart(held);
            }

            WakeWaiters();
        }
    }

    /// <summary>True when the collected batch should be returned now, because one of its partitions is being revoked.</summary>
    public bool IsCollectingRevokedPartition
    {
        get
        {
            lock (gate)
            {
                return _collecting.Keys.Any(static h => h.IsRevoked);
            }
        }
    }

    /// <summary>Makes the collected batch the caller's current batch.</summary>
    public void DeliverBatch()
    {
        lock (gate)
        {
            foreach ((HeldPartition held, (long Next, int LeaderEpoch) end) in _collecting)
            {
                _batch[held] = end;
            }

            _collecting.Clear();
        }
    }

    /// <summary>Drops the collected batch, so that its records are redelivered. True when it had any.</summary>
    public bool DiscardCollected()
    {
        lock (gate)
        {
            List<HeldPartition> rewound = [.. _collecting.Keys];
            _collecting.Clear();
            Rewind(rewound);
            return rewound.Count > 0;
        }
    }

    /// <summary>Marks the current record or batch as processed, because the caller requests more.</summary>
    public void MarkProcessed()
    {
        lock (gate)
        {
            MarkProcessedAndClear();
        }
    }

    /// <summary>Rewinds the unprocessed records for redelivery, because the enumeration stopped. True if there were any.</summary>
    public bool Abandon()
    {
        lock (gate)
        {
            List<HeldPartition> rewound = [.. _batch.Keys.Union(_collecting.Keys)];
            if (_record is not null)
            {
                rewound.Add(_record);
            }

            _record = null;
            _batch.Clear();
            _collecting.Clear();
            Rewind(rewound);
            return rewound.Count > 0;
        }
    }

    /// <summary>Marks the current records as processed for a manual commit. Returns their end offsets, even of lost partitions.</summary>
    public List<PendingCommit> MarkForCommit()
    {
        lock (gate)
        {
            List<PendingCommit> current = [.. _batch.Select(static b => new PendingCommit(b.Key, b.Value.Next, b.Value.LeaderEpoch))];
            if (_record is not null)
            {
                current.Add(new PendingCommit(_record, _recordNext, _recordEpoch));
            }

            foreach (var record in current)
            {
                MarkProcessed(record.Held, record.Offset, record.LeaderEpoch);
            }

            return current;
        }
    }

    /// <summary>Completes when the caller no longer has a record of these partitions.</summary>
    public async Task WaitUntilFreeAsync(IReadOnlyCollection<HeldPartition> partitions, CancellationToken cancellation)
    {
        while (true)
        {
            Task freed;
            lock (gate)
            {
                if (!partitions.Any(IsInUse))
                {
                    return;
                }

                _freed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                freed = _freed.Task;
            }

            await freed.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Forgets a partition, so that the next request marks none of its records as processed. Called under the lock.</summary>
    public void Drop(HeldPartition held)
    {
        if (_record == held)
        {
            _record = null;
        }

        _batch.Remove(held);
        _collecting.Remove(held);
        WakeWaiters();
    }

    /// <summary>
    /// Wakes the callers of <see cref="WaitUntilFreeAsync"/> after the current record has changed. Called under the lock.
    /// </summary>
    public void WakeWaiters()
    {
        if (_freed is { } freed)
        {
            _freed = null;
            freed.TrySetResult();
        }
    }

    private bool IsInUse(HeldPartition held) => held.Unfinished is { } unfinished ? unfinished.First is not null : Has(held);

    private void MarkProcessedAndClear()
    {
        if (_record is not null)
        {
            MarkProcessed(_record, _recordNext, _recordEpoch);
            _record = null;
        }

        if (_batch.Count > 0)
        {
            foreach ((HeldPartition held, (long next, int epoch)) in _batch)
            {
                MarkProcessed(held, next, epoch);
            }

            _batch.Clear();
        }

        WakeWaiters();
    }

    private static void MarkProcessed(HeldPartition held, long next, int leaderEpoch)
    {
        if (!held.IsLost)
        {
            held.Processed = next;
            held.ProcessedEpoch = leaderEpoch;
        }
    }

    /// <summary>Resumes reading after the last processed record. Records that a manual commit has marked are not redelivered.</summary>
    private void Rewind(List<HeldPartition> partitions)
    {
        foreach (HeldPartition held in partitions)
        {
            if (held.Position != held.Processed)
            {
                held.Unfinished?.RemoveFrom(held.Processed);
                held.Position = held.Processed;
                reading.Restart(held);
            }
        }

        WakeWaiters();
    }
}
