namespace LogBroker.Client;

/// <summary>
/// Bounds the memory of batches. Callers wait for it in order of arrival. When nothing is held at all, a request of any size is granted, so
/// that one batch always fits. Thread-safe.
/// </summary>
/// <param name="bytesMax">The bound.</param>
/// <param name="onChange">Called outside the lock with each amount that is reserved (positive) or released (negative).</param>
internal sealed class BufferMemoryLimiter(long bytesMax, Action<long>? onChange = null)
{
    private readonly Lock _lock = new();
    private readonly LinkedList<Waiter> _waiters = new();
    private long _held;
    private volatile bool _hasWaiters;

    public long Held
    {
        get
        {
            lock (_lock)
            {
                return _held;
            }
        }
    }

    /// <summary>True while a caller waits. Open batches should then be sent without waiting for more records.</summary>
    public bool HasWaiters => _hasWaiters;

    /// <summary>Reserves memory if enough is free and no caller waits.</summary>
    public bool TryReserve(long bytes)
    {
        lock (_lock)
        {
            if (_waiters.Count > 0 || (_held > 0 && _held + bytes > bytesMax))
            {
                return false;
            }

            _held += bytes;
        }

        onChange?.Invoke(bytes);
        return true;
    }

    /// <summary>Counts memory by which a batch has grown already. It may exceed the bound.</summary>
    public void ForceReserve(long bytes)
    {
        lock (_lock)
        {
            _held += bytes;
        }

        onChange?.Invoke(bytes);
    }

    /// <summary>Waits for memory.</summary>
    public Task ReserveAsync(long bytes, CancellationToken cancellation)
    {
        if (TryReserve(bytes))
        {
            return Task.CompletedTask;
        }

        LinkedListNode<Waiter> node;
        List<Waiter>? granted;
        lock (_lock)
        {
            node = _waiters.AddLast(new Waiter(bytes));
            granted = Grant(); // memory may have been released meanwhile
        }

        Wake(granted);
        return cancellation.CanBeCanceled ? WaitAsync(node, cancellation) : node.Value.Granted.Task;
    }

    public void Release(long bytes)
    {
        List<Waiter>? granted;
        lock (_lock)
        {
            _held -= bytes;
            granted = Grant();
        }

        onChange?.Invoke(-bytes);
        Wake(granted);
    }

    private void Wake(List<Waiter>? granted)
    {
        foreach (Waiter waiter in granted ?? [])
        {
            onChange?.Invoke(waiter.Bytes);
            waiter.Granted.TrySetResult();
        }
    }

    private List<Waiter>? Grant()
    {
        List<Waiter>? granted = null;
        while (_waiters.First is { } first && (_held == 0 || _held + first.Value.Bytes <= bytesMax))
        {
            _waiters.RemoveFirst();
            _held += first.Value.Bytes;
            (granted ??= []).Add(first.Value);
        }

        _hasWaiters = _waiters.Count > 0;
        return granted;
    }

    private async Task WaitAsync(LinkedListNode<Waiter> node, CancellationToken cancellation)
    {
        try
        {
            await node.Value.Granted.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            bool wasGranted;
            lock (_lock)
            {
                wasGranted = node.List is null;
                node.List?.Remove(node);
            }

            // Gives back what was granted at the same moment, and lets the next callers in.
            Release(wasGranted ? node.Value.Bytes : 0);
            throw;
        }
    }

    private sealed record Waiter(long Bytes)
    {
        public TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
