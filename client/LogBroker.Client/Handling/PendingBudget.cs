namespace LogBroker.Client;

/// <summary>
/// Bounds the records that are read but not yet handled, by number and by bytes. At a limit only the partitions that have pending records
/// pause, so one that waits holds up no other. Thread-safe.
/// </summary>
/// <param name="options">The limits.</param>
/// <param name="recordsPerCall">The size of a batch, or 1. A partition may have that many records whatever the others have.</param>
/// <param name="wakeReader">Called after <see cref="WakeOnRelease"/>.</param>
internal sealed class PendingBudget(HandlerOptions options, int recordsPerCall, Action wakeReader)
{
    private readonly Lock _lock = new();
    private TaskCompletionSource? _bytesExhausted;
    private long _bytes;
    private int _records;
    private bool _isReaderWaiting;

    public int RecordsPerCall { get; } = Math.Min(recordsPerCall, options.PendingRecordsMax);

    private bool AreBytesExhausted => Volatile.Read(ref _bytes) >= options.PendingBytesMax;

    /// <summary>True if a partition may take one more record of any size.</summary>
    public bool Admits(PartitionWork? work)
    {
        if (work is null)
        {
            return true;
        }

        return AreBytesExhausted
            ? work is { PendingCount: 0, Results.IsEmpty: true }
            : Volatile.Read(ref _records) < options.PendingRecordsMax || work.PendingCount < RecordsPerCall;
    }

    /// <summary>Wakes the reader once, when records or results are next released.</summary>
    public void WakeOnRelease() => Interlocked.Exchange(ref _isReaderWaiting, true);

    /// <summary>Completes when the limit of bytes is reached, so that a batch would wait for more records in vain.</summary>
    public Task WhenBytesExhausted()
    {
        lock (_lock)
        {
            return AreBytesExhausted
                ? Task.CompletedTask
                : (_bytesExhausted ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    public void Reserve(long bytes)
    {
        Interlocked.Increment(ref _records);
        ReserveBytes(bytes);
    }

    public void Release(long bytes)
    {
        Interlocked.Decrement(ref _records);
        ReleaseBytes(bytes);
    }

    /// <summary>Counts bytes without a record, such as an exactly-once handler's uncommitted output.</summary>
    public void ReserveBytes(long bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) >= options.PendingBytesMax)
        {
            lock (_lock)
            {
                _bytesExhausted?.SetResult();
                _bytesExhausted = null;
            }
        }
    }

    public void ReleaseBytes(long bytes)
    {
        Interlocked.Add(ref _bytes, -bytes);
        if (Volatile.Read(ref _isReaderWaiting) && Interlocked.Exchange(ref _isReaderWaiting, false))
        {
            wakeReader();
        }
    }
}
