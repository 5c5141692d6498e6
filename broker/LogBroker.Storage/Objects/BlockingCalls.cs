using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Runs file I/O on threads of its own, and gives up on a call that makes no progress. A thread that hangs in a network mount cannot be
/// interrupted, so its call is abandoned: the task ends, and the thread stops at its next step. Thread-safe.
/// </summary>
internal sealed class BlockingCalls(string url, TimeSpan stallTimeout, TimeProvider time) : IDisposable
{
    private const int ThreadsMax = 8;
    private const int BufferBytes = 256 * 1024;

    // Also the monitor that guards the thread counts.
    private readonly LinkedList<BlockingCall> _queue = [];
    private int _threads;
    private int _idleThreads;
    private bool _isDisposed;
    private long _progressAt = time.GetTimestamp();

    /// <summary>Runs work. It may touch the caller's memory only through <see cref="BlockingCall.Copy"/>.</summary>
    /// <exception cref="ObjectStoreException">The work failed or stalled.</exception>
    public async Task<T> Run<T>(string what, Func<BlockingCall, T> work, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var call = new BlockingCall(time, running =>
        {
            try
            {
                result.SetResult(work(running));
            }
            catch (Exception e)
            {
                result.SetException(e is ObjectStoreException ? e : new ObjectStoreException($"{url}: cannot {what}: {e.Message}", e));
                _ = result.Task.Exception; // an abandoned call has no other observer
            }
        });
        LinkedListNode<BlockingCall> queued = Enqueue(call);
        try
        {
            for (TimeSpan left = stallTimeout; left > TimeSpan.Zero; left = stallTimeout - time.GetElapsedTime(ProgressAt(call)))
            {
                await ((Task)result.Task).WaitAsync(left, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (result.Task.IsCompleted)
                {
                    return await result.Task;
                }

                cancellation.ThrowIfCancellationRequested();
            }

            string timeout = HumanUnits.OfMilliseconds((long)stallTimeout.TotalMilliseconds);
            throw new ObjectStoreException($"{url}: cannot {what}: the file system has not responded for {timeout}; check its mount");
        }
        finally
        {
            call.Abandon();
            lock (_queue)
            {
                queued.List?.Remove(queued);
            }
        }
    }

    /// <summary>Lets the threads end once the queue is empty. Does not wait for them.</summary>
    public void Dispose()
    {
        lock (_queue)
        {
            _isDisposed = true;
            Monitor.PulseAll(_queue);
        }
    }

    /// <summary>A call that is still queued makes progress as long as the queue does.</summary>
    private long ProgressAt(BlockingCall call) => call.ProgressAt ?? Volatile.Read(ref _progressAt);

    private LinkedListNode<BlockingCall> Enqueue(BlockingCall call)
    {
        lock (_queue)
        {
            if (_isDisposed)
            {
                throw new ObjectStoreException($"{url} is closed");
            }

            if (_queue.Count >= _idleThreads && _threads < ThreadsMax)
            {
                new Thread(Work) { IsBackground = true, Name = "archive-io" }.UnsafeStart();
                _threads++;
            }

            Monitor.Pulse(_queue);
            return _queue.AddLast(call);
        }
    }

    private void Work()
    {
        var buffer = new byte[BufferBytes];
        while (Dequeue() is { } call)
        {
            Volatile.Write(ref _progressAt, time.GetTimestamp());
            call.Run(buffer);
        }
    }

    private BlockingCall? Dequeue()
    {
        lock (_queue)
        {
            while (_queue.Count == 0 && !_isDisposed)
            {
                _idleThreads++;
                Monitor.Wait(_queue);
                _idleThreads--;
            }

            BlockingCall? next = _queue.First?.Value;
            if (next is not null)
            {
                _queue.RemoveFirst();
            }

            return next;
        }
    }
}

/// <summary>One call of <see cref="BlockingCalls"/>, as its work sees it.</summary>
internal sealed class BlockingCall(TimeProvider time, Action<BlockingCall> work)
{
    private readonly Lock _gate = new();
    private long? _progressAt;
    private bool _isAbandoned;

    /// <summary>The thread's own memory for system calls, which may return long after the caller has reused its memory.</summary>
    public byte[] Buffer { get; private set; } = [];

    /// <summary>The timestamp of the last step; null while the call is queued.</summary>
    public long? ProgressAt
    {
        get
        {
            lock (_gate)
            {
                return _progressAt;
            }
        }
    }

    public void Run(byte[] buffer)
    {
        lock (_gate)
        {
            Buffer = buffer;
            _progressAt = time.GetTimestamp();
        }

        work(this);
    }

    /// <summary>Reports progress.</summary>
    /// <exception cref="OperationCanceledException">The call was abandoned.</exception>
    public void Step() => Copy([], []);

    /// <summary>Copies from or to the caller's memory, and reports progress.</summary>
    /// <exception cref="OperationCanceledException">The call was abandoned.</exception>
    public void Copy(ReadOnlySpan<byte> source, Span<byte> destination)
    {
        lock (_gate)
        {
            if (_isAbandoned)
            {
                throw new OperationCanceledException();
            }

            source.CopyTo(destination);
            _progressAt = time.GetTimestamp();
        }
    }

    public void Abandon()
    {
        lock (_gate)
        {
            _isAbandoned = true;
        }
    }
}
