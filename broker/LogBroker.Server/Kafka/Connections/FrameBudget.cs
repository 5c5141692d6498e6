namespace LogBroker.Server;

/// <summary>
/// Limits the request bytes in memory across all connections. A connection over the limit waits in FIFO order, and does not read from its
/// client meanwhile. Thread-safe.
/// </summary>
/// <param name="bytesMax">The limit. A single request may exceed it if no other is in memory.</param>
internal sealed class FrameBudget(long bytesMax)
{
    /// <summary>Smaller requests are exempt: a heartbeat must not wait behind records.</summary>
    public const int FreeBytes = 16 * 1024;

    private readonly Lock _lock = new();
    private readonly Queue<(int Bytes, TaskCompletionSource Turn)> _waiting = [];
    private long _taken;

    /// <summary>Reserves bytes until <see cref="Return"/> is called.</summary>
    public ValueTask TakeAsync(int bytes)
    {
        if (bytes <= FreeBytes)
        {
            return default;
        }

        lock (_lock)
        {
            if (_waiting.Count == 0 && TryTake(bytes))
            {
                return default;
            }

            var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue((bytes, turn));
            return new ValueTask(turn.Task);
        }
    }

    /// <summary>Releases reserved bytes.</summary>
    public void Return(int bytes)
    {
        if (bytes <= FreeBytes)
        {
            return;
        }

        lock (_lock)
        {
            _taken -= bytes;
            while (_waiting.TryPeek(out (int Bytes, TaskCompletionSource Turn) next) && TryTake(next.Bytes))
            {
                _waiting.Dequeue();
                next.Turn.SetResult();
            }
        }
    }

    private bool TryTake(int bytes)
    {
        if (_taken > 0 && _taken + bytes > bytesMax)
        {
            return false;
        }

        _taken += bytes;
        return true;
    }
}
