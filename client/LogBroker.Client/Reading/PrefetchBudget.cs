namespace LogBroker.Client;

/// <summary>Bounds the bytes that were fetched and not yet returned. Thread-safe.</summary>
internal sealed class PrefetchBudget(long bytesMax)
{
    private readonly Lock _lock = new();
    private long _held;
    private TaskCompletionSource? _space;

    public long Held => Volatile.Read(ref _held);

    /// <summary>Waits until less than the bound is held. Then one more response is allowed, whatever its size.</summary>
    public async ValueTask WaitAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task space;
            lock (_lock)
            {
                if (_held < bytesMax)
                {
                    return;
                }

                _space ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                space = _space.Task;
            }

            await space.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    public void Add(long bytes)
    {
        lock (_lock)
        {
            _held += bytes;
        }
    }

    public void Remove(long bytes)
    {
        TaskCompletionSource? space = null;
        lock (_lock)
        {
            _held -= bytes;
            if (_held < bytesMax)
            {
                space = _space;
                _space = null;
            }
        }

        space?.TrySetResult();
    }
}
