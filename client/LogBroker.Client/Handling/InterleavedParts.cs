namespace LogBroker.Client;

/// <summary>
/// Orders a handler's prefetched records: of the partitions that the <see cref="PendingBudget"/> admits, the one with the fewest pending
/// records is read next. While <see cref="DecompressedBatches"/> is full, a partition that needs a further one is read only if a call could
/// run and no other partition is admitted. Used only by the <see cref="RecordPump"/>.
/// </summary>
internal sealed class InterleavedParts
{
    /// <summary>A partition is read for this many records or this long. Changing after each record would slow a fast handler.</summary>
    private const int TurnRecords = 256;
    private static readonly TimeSpan TurnTime = TimeSpan.FromMilliseconds(1);

    /// <summary>How long paused partitions may fill the prefetch buffer. A handler that frees it sooner fetches nothing twice.</summary>
    private static readonly TimeSpan FullTimeMax = TimeSpan.FromSeconds(1);

    private readonly ConsumerCore _core;
    private readonly Fetcher _fetcher;
    private readonly PendingBudget _budget;
    private readonly HandlerSlots _slots;
    private readonly DecompressedBatches _decompressed;
    private readonly TimeProvider _clock;
    private readonly Dictionary<PartitionCursor, PartitionBacklog> _byCursor = [];

    /// <summary>The one that was read last is at the end.</summary>
    private readonly LinkedList<PartitionBacklog> _backlogs = [];
    private ITimer? _fullCheck;
    private PartitionBacklog? _current;
    private int _recordsLeft;
    private long _turnBegin;
    private long _lastArrival;
    private bool _isWoken;

    /// <summary>True while an admitted partition waits for space to decompress, or for a free slot. Read by the timer.</summary>
    private volatile bool _waitsToDecompress;

    public InterleavedParts(ConsumerCore core, PendingBudget budget, HandlerSlots slots)
    {
        _core = core;
        _fetcher = core.Fetcher;
        _budget = budget;
        _slots = slots;
        _decompressed = new DecompressedBatches(_fetcher);
        _clock = core.Calls.Options.TimeProvider;
    }

    private bool IsShortOfSpace => _fetcher.Items.IsFull || _waitsToDecompress;

    /// <summary>Called before each further record of a part. True if it has kept the part, because its partition's turn is over.</summary>
    public bool TrySuspend(CompletedFetch part)
    {
        // Between two compressed batches, the part gives its space to other partitions without losing any work.
        bool endsCompressedBatch = part is { DecompressedBytes: > 0, IsAtEndOfBatch: true };
        if (_budget.Admits(_current!.Work))
        {
            if (!endsCompressedBatch && --_recordsLeft > 0 && _clock.GetElapsedTime(_turnBegin) < TurnTime)
            {
                return false;
            }

            TakeArrived();
            if (_backlogs.Count == 1)
            {
                return false;
            }
        }

        if (endsCompressedBatch)
        {
            part.ReleaseDecompressed();
        }

        _current.Suspended = part;
        _decompressed.Add(_current);
        return true;
    }

    /// <summary>Takes either an item or a suspended part.</summary>
    public bool TryTake(out PrefetchedItem item, out CompletedFetch? suspended)
    {
        item = default;
        suspended = null;
        TakeArrived();
        if (_isWoken)
        {
            _isWoken = false;
            return true;
        }

        if (_current is { Count: 0, IsFetchStopped: false })
        {
            Remove(_current);
        }

        if ((_current = ChooseNext()) is null)
        {
            return false;
        }

        _backlogs.Remove(_current.Node!);
        _backlogs.AddLast(_current.Node!);
        _recordsLeft = TurnRecords;
        _turnBegin = _clock.GetTimestamp();
        suspended = TakeSuspended(_current);
        if (suspended is null)
        {
            item = _current.Items.First!.Value;
            _current.Items.RemoveFirst();
        }

        return true;
    }

    /// <summary>Releases the buffers.</summary>
    public void Close()
    {
        _fullCheck?.Dispose();
        foreach (PartitionBacklog backlog in _backlogs)
        {
            backlog.Suspended?.End().Dispose();
            foreach (PrefetchedItem item in backlog.Items)
            {
                item.Part?.Dispose();
            }
        }
    }

    /// <summary>Returns null if the reader must wait. It is woken by new items and by the budget.</summary>
    private PartitionBacklog? ChooseNext()
    {
        while (_backlogs.Count > 0)
        {
            PartitionBacklog? next = ChooseAdmitted();
            if (next is null)
            {
                _budget.WakeOnRelease();
                next = ChooseAdmitted();
            }

            if (next is null)
            {
                OnAllPaused();
                return null;
            }

            if (next.Count > 0)
            {
                return next;
            }

            Remove(next);
            _core.Partitions.FetchAgain(next.Cursor);
        }

        return null;
    }

    private PartitionBacklog? ChooseAdmitted()
    {
        bool hasSpace = !_decompressed.IsFull;
        PartitionBacklog? next = WithFewestPending(mayDecompress: hasSpace);
        _waitsToDecompress = false;
        if (next is not null || hasSpace)
        {
            return next;
        }

        next = WithFewestPending(mayDecompress: true);
        _waitsToDecompress = next is not null && !_slots.HasFree;
        return _waitsToDecompress ? null : next;
    }

    private PartitionBacklog? WithFewestPending(bool mayDecompress)
    {
        PartitionBacklog? best = null;
        int fewest = int.MaxValue;
        foreach (PartitionBacklog backlog in _backlogs)
        {
            PartitionWork? work = backlog.Work;
            int pending = work?.PendingCount ?? 0;
            if (pending < fewest && _budget.Admits(work) && (mayDecompress || !backlog.MustDecompress))
            {
                best = backlog;
                fewest = pending;
            }

            if (fewest == 0)
            {
                break;
            }
        }

        return best;
    }

    /// <summary>Frees the prefetch buffer if paused partitions keep another one from being fetched, and a call could run.</summary>
    private void OnAllPaused()
    {
        if (!IsShortOfSpace)
        {
            return;
        }

        // A slot that becomes free does not wake the reader, for example when its record waits for a retry.
        _fullCheck ??= _clock.CreateTimer(_ => WakeIfShortOfSpace(), null, FullTimeMax, FullTimeMax);
        if (_fetcher.Items.IsFull
            && _clock.GetElapsedTime(_lastArrival) >= FullTimeMax
            && _slots.HasFree
            && _core.Partitions.All.Exists(WaitsForFetch))
        {
            FreePrefetchBuffer();
        }
    }

    private void WakeIfShortOfSpace()
    {
        if (IsShortOfSpace)
        {
            _fetcher.WakeReader();
        }
    }

    private bool WaitsForFetch(HeldPartition held) =>
        held.Cursor is { } cursor && !_byCursor.ContainsKey(cursor) && _budget.Admits(held.Work);

    /// <summary>
    /// Stops fetching the paused partitions, and drops their newest parts until half the buffer is free. Their oldest part is dropped only
    /// while the buffer is full.
    /// </summary>
    private void FreePrefetchBuffer()
    {
        foreach (PartitionBacklog backlog in _backlogs)
        {
            backlog.IsFetchStopped = true;
            _fetcher.Remove(backlog.Cursor);
        }

        while (_backlogs.MaxBy(static backlog => backlog.Count) is { Count: > 0 } longest
            && (longest.Count > 1 ? _fetcher.Items.Bytes > _fetcher.Options.PrefetchBytes / 2 : _fetcher.Items.IsFull))
        {
            DropNewest(longest);
        }
    }

    private void DropNewest(PartitionBacklog backlog)
    {
        if (backlog.Items.Last is not { Value: var newest })
        {
            _core.Pump.Finish(TakeSuspended(backlog)!);
            return;
        }

        backlog.Items.RemoveLast();
        Discard(newest);
    }

    private CompletedFetch? TakeSuspended(PartitionBacklog backlog)
    {
        _decompressed.Remove(backlog);
        CompletedFetch? suspended = backlog.Suspended;
        backlog.Suspended = null;
        return suspended;
    }

    private void TakeArrived()
    {
        while (_fetcher.Items.TryRead(out PrefetchedItem item))
        {
            if (item.Cursor is null)
            {
                _isWoken = true;
                continue;
            }

            _lastArrival = _clock.GetTimestamp();
            if (item.Cursor.IsRemoved)
            {
                Discard(item); // it may follow a part that was dropped
                continue;
            }

            if (!_byCursor.TryGetValue(item.Cursor, out PartitionBacklog? backlog))
            {
                _byCursor[item.Cursor] = backlog = new PartitionBacklog(item.Cursor);
                backlog.Node = _backlogs.AddLast(backlog);
            }

            backlog.Items.AddLast(item);
        }
    }

    private void Discard(in PrefetchedItem item)
    {
        if (item.Part is not null)
        {
            _fetcher.Release(item.Part);
        }
    }

    private void Remove(PartitionBacklog backlog)
    {
        _byCursor.Remove(backlog.Cursor);
        _backlogs.Remove(backlog.Node!);
    }
}
