namespace LogBroker.Client;

/// <summary>Bounds the records that are read but not yet handled, by number and by bytes. Thread-safe.</summary>
internal sealed class PendingBudget(HandlerOptions options)
{
    private readonly PrefetchBudget _records = new(options.PendingRecordsMax);
    private readonly PrefetchBudget _bytes = new(options.PendingBytesMax);
    private readonly Lock _lock = new();
    private TaskCompletionSource? _exhausted;

    /// <summary>
    /// Waits until there is capacity for one more record of any size. Only the single caller of <see cref="Reserve"/> may wait.
    /// </summary>
    public async ValueTask WaitAsync(CancellationToken cancellation)
    {
        await _records.WaitAsync(cancellation).ConfigureAwait(false);
        await _bytes.WaitAsync(cancellation).ConfigureAwait(false);
    }

    public void Reserve(long bytes)
    {
        _records.Add(1);
        _bytes.Add(bytes);
    }

    /// <summary>Completes when no more records can be read, so that a batch would wait for them in vain.</summary>
    public Task WhenExhausted()
    {
        lock (_lock)
        {
            return _records.IsFull || _bytes.IsFull
                ? Task.CompletedTask
                : (_exhausted ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Called when <see cref="WaitAsync"/> has to wait.</summary>
    public void OnExhausted()
    {
        lock (_lock)
        {
            _exhausted?.SetResult();
            _exhausted = null;
        }
    }

    /// <summary>Counts the bytes of an exactly-once handler's uncommitted output. A negative number releases them.</summary>
    public void AdjustResultBytes(long bytes) => _bytes.Remove(-bytes);

    public void Release(long bytes)
    {
        _bytes.Remove(bytes);
        _records.Remove(1);
    }
}
