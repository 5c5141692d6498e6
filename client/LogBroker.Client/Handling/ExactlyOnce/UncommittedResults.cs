namespace LogBroker.Client;

/// <summary>
/// The records that an exactly-once handler has produced for one input partition ("results"), by input offset. They are kept from the
/// handler's return until their transaction commits. Thread-safe.
/// </summary>
internal sealed class UncommittedResults(PendingBudget budget)
{
    /// <summary>The memory of a result besides its key, value and headers.</summary>
    private const int OverheadBytes = 200;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<long, HandlerResult[]> _byOffset = [];

    /// <summary>The last write of each key, in the order of the commit. Null until a call reads a table.</summary>
    private Dictionary<TableKey, (long Offset, HandlerResult Result)>? _latest;
    private long _reservedBytes;
    private bool _isClosed;

    public bool IsEmpty => Volatile.Read(ref _reservedBytes) == 0;

    public void Add(long offset, HandlerResult[] results)
    {
        lock (_lock)
        {
            // After a seek to an earlier offset, the same offset can be handled again.
            _byOffset[offset] = _byOffset.TryGetValue(offset, out HandlerResult[]? earlier) ? [.. earlier, .. results] : results;
            Reserve(BytesOf(results));
            if (_latest is not null)
            {
                AddToIndex(_latest, offset, results);
            }
        }
    }

    /// <summary>Returns the last uncommitted write of a key, or null.</summary>
    public HandlerResult? FindLatest(TableKey key)
    {
        lock (_lock)
        {
            if (_latest is null)
            {
                _latest = [];
                foreach ((long offset, HandlerResult[] results) in _byOffset)
                {
                    AddToIndex(_latest, offset, results);
                }
            }

            return _latest.GetValueOrDefault(key).Result;
        }
    }

    /// <summary>
    /// Copies the results of the input records before <paramref name="offset"/> to a list, until <paramref name="bytesLeft"/> is used up.
    /// Returns the offset to commit with the copied results.
    /// </summary>
    public long CopyBefore(long offset, List<HandlerResult> into, ref long bytesLeft)
    {
        lock (_lock)
        {
            foreach ((long at, HandlerResult[] results) in _byOffset)
            {
                if (at >= offset || bytesLeft <= 0)
                {
                    return Math.Min(at, offset);
                }

                into.AddRange(results);
                bytesLeft -= BytesOf(results);
            }

            return offset;
        }
    }

    public void RemoveBefore(long offset)
    {
        lock (_lock)
        {
            foreach ((long at, HandlerResult[] results) in _byOffset.TakeWhile(entry => entry.Key < offset).ToList())
            {
                _byOffset.Remove(at);
                Reserve(-BytesOf(results));
                if (_latest is not null)
                {
                    RemoveFromIndex(_latest, at, results);
                }
            }
        }
    }

    /// <summary>Releases the memory budget now, because the partition's final commit may never come. Keeps the results for it.</summary>
    public void Close()
    {
        lock (_lock)
        {
            Reserve(-_reservedBytes);
            _isClosed = true;
        }
    }

    private static long BytesOf(HandlerResult[] results) => results.Sum(static result => OverheadBytes + result.Record.Bytes);

    private static void AddToIndex(Dictionary<TableKey, (long Offset, HandlerResult Result)> latest, long offset, HandlerResult[] results)
    {
        foreach (HandlerResult result in results)
        {
            if (result.Key is { } key && latest.GetValueOrDefault(key).Offset <= offset)
            {
                latest[key] = (offset, result);
            }
        }
    }

    private static void RemoveFromIndex(Dictionary<TableKey, (long Offset, HandlerResult Result)> latest, long at, HandlerResult[] results)
    {
        foreach (HandlerResult result in results)
        {
            if (result.Key is { } key && latest.GetValueOrDefault(key).Offset == at)
            {
                latest.Remove(key);
            }
        }
    }

    private void Reserve(long bytes)
    {
        if (_isClosed)
        {
            return;
        }

        _reservedBytes += bytes;
        if (bytes > 0)
        {
            budget.ReserveBytes(bytes);
        }
        else
        {
            budget.ReleaseBytes(-bytes);
        }
    }
}
