namespace LogBroker.Client;

/// <summary>
/// Orders a handler's prefetched records: of the partitions that the <see cref="PendingBudget"/> admits, the one with the fewest pending
/// records is read next. Used only by the <see cref="RecordPump"/>.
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

    /// <summary>The decompressed batches of suspended parts, which the prefetch limit does not count.</summary>
    private long _suspendedBytes;

    public InterleavedParts(ConsumerCore core, PendingBudget budget, HandlerSlots slots)
    {
        _core = core;
        _fetcher = core.Fetcher;
        _budget = budget;
        _slots = slots;
        _clock = core.Calls.Options.TimeProvider;
    }

    /// <summary>Called before each further record of a part. True if it has kept the part, because its partition's turn is over.</summary>
    public bool TrySuspend(CompletedFetch part)
    {
        if (_budget.Admits(_current!.Work))
        {
            if (--_recordsLeft > 0 && _clock.GetElapsedTime(_turnBegin) < TurnTime)
            {
                return false;
            }

            TakeArrived();
            if (_backlogs.Count == 1 || _suspendedBytes + part.DecompressedBytes > _fetcher.Options.PrefetchBytes)
            {
                return false;
            }
        }

        _suspendedBytes += part.DecompressedBytes;
        _current.Suspended = part;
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
            PartitionBacklog? next = WithFewestPending();
            if (next is null)
            {
                _budget.WakeOnRelease();
                next = WithFewestPending();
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

    private PartitionBacklog? WithFewestPending()
    {
        PartitionBacklog? best = null;
        int fewest = int.MaxValue;
        foreach (PartitionBacklog backlog in _backlogs)
        {
            PartitionWork? work = backlog.Work;
            int pending = work?.PendingCount ?? 0;
            if (pending < fewest && _budget.Admits(work))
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
        if (!_fetcher.Items.IsFull)
        {
            return;
        }

        _fullCheck ??= _clock.CreateTimer(_ => WakeIfFull(), null, FullTimeMax, FullTimeMax);
        if (_clock.GetElapsedTime(_lastArrival) >= FullTimeMax && _slots.HasFree && _core.Partitions.All.Exists(WaitsForFetch))
        {
            FreePrefetchBuffer();
        }
    }

    private void WakeIfFull()
    {
        if (_fetcher.Items.IsFull)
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
        CompletedFetch? suspended = backlog.Suspended;
        backlog.Suspended = null;
        _suspendedBytes -= suspended?.DecompressedBytes ?? 0;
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
