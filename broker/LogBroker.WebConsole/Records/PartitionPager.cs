using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>A record that may become part of a page. It is decoded only if it does.</summary>
/// <param name="Offset">Its offset.</param>
/// <param name="Time">Its timestamp.</param>
/// <param name="Copy">Null for a large record, which is read again if it is needed.</param>
internal sealed record PageCandidate(long Offset, long Time, ConsumedRecord? Copy)
{
    private const int CopiedBytesMax = 8 * 1024;

    public static PageCandidate Of(ConsumedRecord record)
    {
        int bytes = (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0)
            + record.Headers.Sum(h => h.Key.Length + (h.Value?.Length ?? 0));
        return new(record.Offset, record.TimestampMs, bytes <= CopiedBytesMax ? record.Copy() : null);
    }
}

/// <summary>Reads one partition's records for a page, forwards or backwards from an offset, on demand.</summary>
/// <param name="call">The call for the page.</param>
/// <param name="partition">The partition.</param>
/// <param name="from">The offset to start at: inclusive forwards, exclusive backwards.</param>
/// <param name="limit">The end offset when reading forwards; the log start when reading backwards.</param>
/// <param name="isBackward">True for the newest record first.</param>
internal sealed class PartitionPager(ApiCall call, int partition, long from, long limit, bool isBackward)
{
    /// <summary>The most records that a backward step scans; a range with more is narrowed.</summary>
    private const int ScanRecordsMax = 1_000;

    private readonly Queue<PageCandidate> _records = new();
    private long _nextRead = from;

    /// <summary>Small fetches: a page needs few records of each partition.</summary>
    public static ReadOptions Options { get; } = new()
    {
        PrefetchBytes = 256 * 1024,
        PartitionMaxBytes = 128 * 1024,
        UnreachableTimeout = TimeSpan.FromSeconds(10),
        ReuseBuffers = true,
    };

    public int Partition => partition;

    /// <summary>The next record; null when none is buffered.</summary>
    public PageCandidate? Head => _records.TryPeek(out PageCandidate? record) ? record : null;

    /// <summary>Where the next page begins.</summary>
    public long Cursor => Head is { } record ? record.Offset + (isBackward ? 1 : 0) : _nextRead;

    public bool HasMore => isBackward ? Cursor > limit : Cursor < limit;

    /// <summary>True if nothing is buffered, and there are offsets left to read.</summary>
    public bool NeedsRecords => Head is null && HasMore;

    /// <summary>The next offsets to read, as many as <paramref name="span"/>.</summary>
    public (long From, long Until) NextRange(long span) =>
        isBackward ? (Math.Max(limit, _nextRead - span), _nextRead) : (_nextRead, Math.Min(limit, _nextRead + span));

    /// <summary>Takes all records of <see cref="NextRange"/>, oldest first, which the caller has read.</summary>
    public void Fill(long span, IEnumerable<PageCandidate> records)
    {
        (long first, long end) = NextRange(span);
        _nextRead = isBackward ? first : end;
        foreach (PageCandidate record in isBackward ? records.Reverse() : records)
        {
            _records.Enqueue(record);
        }
    }

    /// <summary>Removes the next record. Returns null if it had to be read again, and has been deleted meanwhile.</summary>
    public async ValueTask<ConsumedRecord?> DequeueAsync()
    {
        PageCandidate next = _records.Dequeue();
        return next.Copy ?? await Read(next.Offset, next.Offset + 1)
            .Select(record => (ConsumedRecord?)record.Copy()).FirstOrDefaultAsync(call.Cancellation);
    }

    /// <summary>Reads up to <paramref name="count"/> records, unless some are still buffered.</summary>
    public Task FillAsync(int count)
    {
        if (!NeedsRecords)
        {
            return Task.CompletedTask;
        }

        return isBackward ? FillBackwardAsync(count) : FillForwardAsync(count);
    }

    private async Task FillForwardAsync(int count)
    {
        await foreach (ConsumedRecord record in Read(_nextRead, limit))
        {
            _records.Enqueue(PageCandidate.Of(record));
            if (_records.Count == count)
            {
                _nextRead = record.Offset + 1;
                return;
            }
        }

        _nextRead = limit;
    }

    /// <summary>
    /// Reads the range of offsets before the current position, because a log can only be read forwards. Compaction leaves gaps, so the
    /// range doubles while it is empty, and halves if it has too many records.
    /// </summary>
    private async Task FillBackwardAsync(int count)
    {
        for (long span = count; _records.Count == 0 && _nextRead > limit;)
        {
            long first = Math.Max(limit, _nextRead - span);
            List<PageCandidate> found =
                await Read(first, _nextRead).Take(ScanRecordsMax).Select(PageCandidate.Of).ToListAsync(call.Cancellation);
            if (found.Count == ScanRecordsMax)
            {
                span = Math.Max(count, (_nextRead - found[^1].Offset) / 2);
                continue;
            }

            _nextRead = found.Count > count ? found[^count].Offset : first;
            span *= 2;
            foreach (PageCandidate record in found.TakeLast(count).Reverse())
            {
                _records.Enqueue(record);
            }
        }
    }

    private IAsyncEnumerable<ConsumedRecord> Read(long first, long end) =>
        call.Client.ReadAsync(call.Topic, Position.At(first), Position.At(end), [partition], Options, call.Cancellation);
}
