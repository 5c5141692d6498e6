using System.Runtime.InteropServices;

namespace LogBroker.Client;

/// <summary>
/// The record or batch that the caller is processing. It becomes proven (processed) when the caller requests more. Shares the lock of
/// <see cref="OwnedPartitions"/>; methods take it themselves unless documented otherwise.
/// </summary>
internal sealed class CurrentRecords(Lock gate, HeldReading reading)
{
    /// <summary>The partition of the current record, when records are returned one by one.</summary>
    private HeldPartition? _record;
    private long _recordNext;
    private int _recordEpoch;

    /// <summary>The end of the current batch in each partition.</summary>
    private readonly Dictionary<HeldPartition, (long Next, int LeaderEpoch)> _batch = [];

    /// <summary>The batch that is being collected. The caller has not seen it, so nothing that the caller does proves it.</summary>
    private readonly Dictionary<HeldPartition, (long Next, int LeaderEpoch)> _gathering = [];

    /// <summary>The collected batch's end in the last record's partition before that record was added; null if it had none.</summary>
    private (long Next, int LeaderEpoch)? _gatheredBefore;
    private TaskCompletionSource? _freed;

    /// <summary>True if the caller has, or is about to get, a record of this partition. Called under the lock.</summary>
    public bool Has(HeldPartition held) => _record == held || _batch.ContainsKey(held) || _gathering.ContainsKey(held);

    /// <summary>True if the batch that is being collected has a record of this partition. Called under the lock.</summary>
    public bool Gathers(HeldPartition held) => _gathering.ContainsKey(held);

    /// <summary>Makes a record the current one, which proves the previous one. False if its cursor was stopped or replaced.</summary>
    public bool TryDeliver(PartitionCursor cursor, long next, int leaderEpoch)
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
                ProveAndClear();
            }

            _record = held;
            _recordNext = next;
            _recordEpoch = leaderEpoch;
            held.Position = next;
            cursor.Next = next;
            return true;
        }
    }

    /// <summary>Adds a record to the batch that is being collected. False if its cursor was stopped or replaced.</summary>
    public bool TryGather(PartitionCursor cursor, long next, int leaderEpoch)
    {
        lock (gate)
        {
            HeldPartition held = cursor.Held!;
            if (held.Cursor != cursor)
            {
                return false;
            }

            ref (long, int) end = ref CollectionsMarshal.GetValueRefOrAddDefault(_gathering, held, out bool isKnown);
            _gatheredBefore = isKnown ? end : null;
            end = (next, leaderEpoch);
            held.Position = next;
            cursor.Next = next;
            return true;
        }
    }

    public bool HasGathered
    {
        get
        {
            lock (gate)
            {
                return _gathering.Count > 0;
            }
        }
    }

    /// <summary>Removes the last record from the collected batch, which makes it the next record of its partition again.</summary>
    public void PutBack(PartitionCursor cursor, long offset)
    {
        lock (gate)
        {
            HeldPartition held = cursor.Held!;
            if (!_gathering.Remove(held))
            {
                // A seek has moved the partition since.
                return;
            }

            if (_gatheredBefore is { } end)
            {
                _gathering[held] = end;
            }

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
    public bool GathersRevoked
    {
        get
        {
            lock (gate)
            {
                return _gathering.Keys.Any(static h => h.IsRevoked);
            }
        }
    }

    /// <summary>Makes the collected batch the caller's current batch.</summary>
    public void DeliverBatch()
    {
        lock (gate)
        {
            foreach ((HeldPartition held, (long Next, int LeaderEpoch) end) in _gathering)
            {
                _batch[held] = end;
            }

            _gathering.Clear();
        }
    }

    /// <summary>Drops the collected batch, so that its records are redelivered. True when it had any.</summary>
    public bool Ungather()
    {
        lock (gate)
        {
            List<HeldPartition> rewound = [.. _gathering.Keys];
            _gathering.Clear();
            Rewind(rewound);
            return rewound.Count > 0;
        }
    }

    /// <summary>Proves the current record or batch, because the caller requests more.</summary>
    public void Prove()
    {
        lock (gate)
        {
            ProveAndClear();
        }
    }

    /// <summary>Rewinds the unproven records for redelivery, because the enumeration stopped. True if there were any.</summary>
    public bool Abandon()
    {
        lock (gate)
        {
            List<HeldPartition> rewound = [.. _batch.Keys.Union(_gathering.Keys)];
            if (_record is not null)
            {
                rewound.Add(_record);
            }

            _record = null;
            _batch.Clear();
            _gathering.Clear();
            Rewind(rewound);
            return rewound.Count > 0;
        }
    }

    /// <summary>Proves the current record or batch for a manual commit. Returns its end offsets, including lost partitions.</summary>
    public List<PendingCommit> ProveCurrent()
    {
        lock (gate)
        {
            List<PendingCommit> inHand = [.. _batch.Select(static b => new PendingCommit(b.Key, b.Value.Next, b.Value.LeaderEpoch))];
            if (_record is not null)
            {
                inHand.Add(new PendingCommit(_record, _recordNext, _recordEpoch));
            }

            inHand.ForEach(static p => Prove(p.Held, p.Offset, p.LeaderEpoch));
            return inHand;
        }
    }

    /// <summary>Completes when the caller no longer has a record of these partitions.</summary>
    public async Task FreedAsync(IReadOnlyCollection<HeldPartition> partitions, CancellationToken cancellation)
    {
        while (true)
        {
            Task freed;
            lock (gate)
            {
                if (!partitions.Any(Has))
                {
                    return;
                }

                _freed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                freed = _freed.Task;
            }

            await freed.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Forgets a partition, so that the next request proves none of its records. Called under the lock.</summary>
    public void Drop(HeldPartition held)
    {
        if (_record == held)
        {
            _record = null;
        }

        _batch.Remove(held);
        _gathering.Remove(held);
        WakeWaiters();
    }

    /// <summary>Wakes the callers of <see cref="FreedAsync"/> after the current record has changed. Called under the lock.</summary>
    public void WakeWaiters()
    {
        if (_freed is { } freed)
        {
            _freed = null;
            freed.TrySetResult();
        }
    }

    private void ProveAndClear()
    {
        if (_record is not null)
        {
            Prove(_record, _recordNext, _recordEpoch);
            _record = null;
        }

        if (_batch.Count > 0)
        {
            foreach ((HeldPartition held, (long next, int epoch)) in _batch)
            {
                Prove(held, next, epoch);
            }

            _batch.Clear();
        }

        WakeWaiters();
    }

    private static void Prove(HeldPartition held, long next, int leaderEpoch)
    {
        if (!held.IsLost)
        {
            held.Proven = next;
            held.ProvenEpoch = leaderEpoch;
        }
    }

    /// <summary>Resumes reading after the last proven record. Records that a manual commit has proven are not redelivered.</summary>
    private void Rewind(List<HeldPartition> partitions)
    {
        foreach (HeldPartition held in partitions)
        {
            if (held.Position != held.Proven)
            {
                held.Position = held.Proven;
                reading.Restart(held);
            }
        }

        WakeWaiters();
    }
}
