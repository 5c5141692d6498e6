using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Reads one partition's rows for a page, forwards or backwards from an offset, on demand.</summary>
/// <param name="call">The call for the page.</param>
/// <param name="partition">The partition.</param>
/// <param name="from">The offset to start at: inclusive forwards, exclusive backwards.</param>
/// <param name="limit">The end offset when reading forwards; the log start when reading backwards.</param>
/// <param name="isBackward">True for the newest record first.</param>
internal sealed class PartitionPager(ApiCall call, int partition, long from, long limit, bool isBackward)
{
    /// <summary>The most records that a backward step scans; a range with more is narrowed.</summary>
    private const int ScanRecordsMax = 1_000;

    private readonly Queue<RecordRow> _rows = new();
    private readonly RecordRows _decoded = new(call);
    private long _nextRead = from;

    /// <summary>Small fetches: a page needs few records of each partition.</summary>
    public static ReadOptions Options { get; } = new()
    {
        PrefetchBytes = 256 * 1024,
        PartitionMaxBytes = 128 * 1024,
        UnreachableTimeout = TimeSpan.FromSeconds(10),
    };

    public int Partition => partition;

    /// <summary>The next row; null when none is buffered.</summary>
    public RecordRow? Head => _rows.TryPeek(out RecordRow? row) ? row : null;

    /// <summary>Where the next page begins.</summary>
    public long Cursor => Head is { } row ? row.Offset + (isBackward ? 1 : 0) : _nextRead;

    public bool HasMore => isBackward ? Cursor > limit : Cursor < limit;

    public RecordRow Dequeue() => _rows.Dequeue();

    /// <summary>Reads up to <paramref name="count"/> rows, unless some are still buffered.</summary>
    public Task FillAsync(int count) => Head is not null || !HasMore ? Task.CompletedTask
        : isBackward ? FillBackwardAsync(count)
        : FillForwardAsync(count);

    private async Task FillForwardAsync(int count)
    {
        await foreach (ConsumedRecord record in Read(_nextRead, limit))
        {
            _rows.Enqueue(await _decoded.OfAsync(record));
            if (_rows.Count == count)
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
        for (long span = count; _rows.Count == 0 && _nextRead > limit;)
        {
            long first = Math.Max(limit, _nextRead - span);
            List<RecordRow> found = await Read(first, _nextRead).Take(ScanRecordsMax)
                .Select((ConsumedRecord record, CancellationToken _) => _decoded.OfAsync(record)).ToListAsync(call.Cancellation);
            if (found.Count == ScanRecordsMax)
            {
                span = Math.Max(count, (_nextRead - found[^1].Offset) / 2);
                continue;
            }

            found.Reverse();
            found.ForEach(_rows.Enqueue);
            (_nextRead, span) = (first, 2 * span);
        }
    }

    private IAsyncEnumerable<ConsumedRecord> Read(long first, long end) =>
        call.Client.ReadAsync(call.Topic, Position.At(first), Position.At(end), [partition], Options, call.Cancellation);
}
