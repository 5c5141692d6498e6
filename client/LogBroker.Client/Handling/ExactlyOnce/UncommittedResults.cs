namespace LogBroker.Client;

/// <summary>The results of one partition's handled records, from the end of their handler to their commit. Thread-safe.</summary>
internal sealed class UncommittedResults(PendingBudget budget)
{
    /// <summary>The memory of a result besides its key, value and headers.</summary>
    private const int OverheadBytes = 200;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<long, HandlerResult[]> _byOffset = [];
    private long _reservedBytes;
    private bool _isClosed;

    public void Add(long offset, HandlerResult[] results)
    {
        lock (_lock)
        {
            // A reset to an earlier offset can bring an offset again.
            _byOffset[offset] = _byOffset.TryGetValue(offset, out HandlerResult[]? earlier) ? [.. earlier, .. results] : results;
            Reserve(BytesOf(results));
        }
    }

    /// <summary>
    /// Adds the results of the records before an offset to a list, until the bytes are used up. Returns the offset that covers those.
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
            }
        }
    }

    /// <summary>Releases the budget, because the partition's last commit may never come. The results stay for that commit.</summary>
    public void Close()
    {
        lock (_lock)
        {
            Reserve(-_reservedBytes);
            _isClosed = true;
        }
    }

    private static long BytesOf(HandlerResult[] results) => results.Sum(static result => OverheadBytes + result.Record.Bytes);

    private void Reserve(long bytes)
    {
        if (!_isClosed)
        {
            _reservedBytes += bytes;
            budget.ChangeResults(bytes);
        }
    }
}
