namespace LogBroker.Client;

/// <summary>
/// Orders a handler's prefetched records, so that the partition with the fewest pending ones is read next. In the order of their arrival,
/// one partition's part would fill <see cref="HandlerOptions.PendingRecordsMax"/> while the others wait. Used only by the
/// <see cref="RecordPump"/>.
/// </summary>
internal sealed class InterleavedParts(Fetcher fetcher)
{
    /// <summary>A partition is read for this many records or this long. Changing after each record would slow a fast handler.</summary>
    private const int TurnRecords = 256;
    private static readonly TimeSpan TurnTime = TimeSpan.FromMilliseconds(1);

    private readonly TimeProvider _clock = fetcher.Calls.Options.TimeProvider;
    private readonly Dictionary<PartitionCursor, Backlog> _byCursor = [];

    /// <summary>The one that was read last is at the end.</summary>
    private readonly LinkedList<Backlog> _backlogs = [];
    private Backlog? _current;
    private int _recordsLeft;
    private long _turnBegin;
    private bool _isWoken;

    /// <summary>The decompressed batches of suspended parts, which the prefetch limit does not count.</summary>
    private long _suspendedBytes;

    /// <summary>Called before each further record of a part. True if it has kept the part, because another partition is due.</summary>
    public bool TrySuspend(CompletedFetch part)
    {
        if (--_recordsLeft > 0 && _clock.GetElapsedTime(_turnBegin) < TurnTime)
        {
            return false;
        }

        TakeArrived();
        if (_backlogs.Count == 1 || _suspendedBytes + part.DecompressedBytes > fetcher.Options.PrefetchBytes)
        {
            return false;
        }

        _suspendedBytes += part.DecompressedBytes;
        _current!.Suspended = part;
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

        if (_current is { Suspended: null, Items.Count: 0 })
        {
            _byCursor.Remove(_current.Cursor);
            _backlogs.Remove(_current.Node!);
        }

        if ((_current = WithFewestPending()) is null)
        {
            return false;
        }

        _backlogs.Remove(_current.Node!);
        _backlogs.AddLast(_current.Node!);
        _recordsLeft = TurnRecords;
        _turnBegin = _clock.GetTimestamp();
        (suspended, _current.Suspended) = (_current.Suspended, null);
        _suspendedBytes -= suspended?.DecompressedBytes ?? 0;
        return suspended is not null || _current.Items.TryDequeue(out item);
    }

    /// <summary>Releases the buffers.</summary>
    public void Close()
    {
        foreach (Backlog backlog in _backlogs)
        {
            backlog.Suspended?.End().Dispose();
            foreach (PrefetchedItem item in backlog.Items)
            {
                item.Part?.Dispose();
            }
        }
    }

    private Backlog? WithFewestPending()
    {
        Backlog? best = null;
        foreach (Backlog backlog in _backlogs)
        {
            if (best is null || backlog.Pending < best.Pending)
            {
                best = backlog;
            }

            if (best.Pending == 0)
            {
                break;
            }
        }

        return best;
    }

    private void TakeArrived()
    {
        while (fetcher.Items.TryRead(out PrefetchedItem item))
        {
            if (item.Cursor is null)
            {
                _isWoken = true;
                continue;
            }

            if (!_byCursor.TryGetValue(item.Cursor, out Backlog? backlog))
            {
                _byCursor[item.Cursor] = backlog = new Backlog(item.Cursor);
                backlog.Node = _backlogs.AddLast(backlog);
            }

            backlog.Items.Enqueue(item);
        }
    }

    private sealed class Backlog(PartitionCursor cursor)
    {
        public PartitionCursor Cursor => cursor;

        public LinkedListNode<Backlog>? Node { get; set; }

        public CompletedFetch? Suspended { get; set; }

        public Queue<PrefetchedItem> Items { get; } = new();

        /// <summary>Zero for a stopped cursor, so that its items are dropped soon.</summary>
        public int Pending => cursor.IsRemoved ? 0 : cursor.Held!.Work?.PendingCount ?? 0;
    }
}
