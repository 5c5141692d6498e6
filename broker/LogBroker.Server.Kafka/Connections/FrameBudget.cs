namespace LogBroker.Server.Kafka;

/// <summary>
/// Limits the request bytes in memory across all connections. A connection over the limit waits in FIFO order, and does not read from its
/// client meanwhile. Thread-safe.
/// </summary>
/// <param name="bytesMax">The limit. A single request may exceed it if no other is in memory.</param>
internal sealed class FrameBudget(long bytesMax)
{
    /// <summary>Smaller requests are exempt: a heartbeat must not wait behind records.</summary>
    public const int ExemptBytesMax = 16 * 1024;

    private readonly Lock _lock = new();
    private readonly Queue<(int Bytes, TaskCompletionSource Waiter)> _waiting = [];
    private long _reservedBytes;

    /// <summary>True while a request waits for memory.</summary>
    public bool HasWaiters
    {
        get
        {
            lock (_lock)
            {
                return _waiting.Count > 0;
            }
        }
    }

    /// <summary>Reserves bytes until <see cref="Return"/> is called.</summary>
    public ValueTask ReserveAsync(int bytes)
    {
        if (bytes <= ExemptBytesMax)
        {
            return default;
        }

        lock (_lock)
        {
            if (_waiting.Count == 0 && TryReserve(bytes))
            {
                return default;
            }

            var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue((bytes, waiter));
            return new ValueTask(waiter.Task);
        }
    }

    /// <summary>Releases reserved bytes.</summary>
    public void Return(int bytes)
    {
        if (bytes <= ExemptBytesMax)
        {
            return;
        }

        lock (_lock)
        {
            _reservedBytes -= bytes;
            while (_waiting.TryPeek(out (int Bytes, TaskCompletionSource Waiter) next) && TryReserve(next.Bytes))
            {
                _waiting.Dequeue();
                next.Waiter.SetResult();
            }
        }
    }

    private bool TryReserve(int bytes)
    {
        if (_reservedBytes > 0 && _reservedBytes + bytes > bytesMax)
        {
            return false;
        }

        _reservedBytes += bytes;
        return true;
    }
}
