using System.Runtime.CompilerServices;

namespace LogBroker.Client;

/// <summary>
/// Runs a caller's continuation on the thread that received its response, because waking another thread costs more than all other work for
/// a small response. The caller's code may block, so it must not run inside the receive loop: it runs after the loop has begun its next
/// wait, from which any other thread can resume the loop. Owned by one receive loop.
/// </summary>
/// <remarks>
/// The loop must have yielded once, so that the code that started it is not on its stack. One continuation is kept for each wait; further
/// ones go to the thread pool.
/// </remarks>
internal sealed class DeferredContinuation
{
    [ThreadStatic]
    private static DeferredContinuation? _collecting;

    private IThreadPoolWorkItem? _deferred;

    /// <summary>Runs a continuation later on this thread if it is inside <see cref="Collect"/>, and else on the thread pool.</summary>
    public static void Schedule(IThreadPoolWorkItem continuation)
    {
        if (_collecting is { _deferred: null } loop)
        {
            loop._deferred = continuation;
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(continuation, preferLocal: true);
        }
    }

    /// <summary>Awaited by code that may have been resumed inside a receive loop, before it returns to the caller.</summary>
    public static YieldAwaiter Yield() => default;

    /// <summary>Stops collecting on this thread, because a user callback follows and may block.</summary>
    public static void StopDeferring()
    {
        _collecting?.QueueDeferred();
        _collecting = null;
    }

    /// <summary>Makes <see cref="Schedule"/> keep this thread's continuation for the loop, until the scope is disposed of.</summary>
    public Scope Collect()
    {
        _collecting = this;
        return default;
    }

    /// <summary>Awaits the loop's next response, and runs the collected continuation during that wait.</summary>
    public ResponseAwaiter RunDuring(ValueTask<bool> next)
    {
        if (next.IsCompleted)
        {
            QueueDeferred();
        }

        return new ResponseAwaiter(this, next.ConfigureAwait(false).GetAwaiter());
    }

    /// <summary>Queues the deferred continuation on the thread pool, when the loop ends or waits for something else.</summary>
    public void QueueDeferred()
    {
        if (TakeDeferred() is { } deferred)
        {
            ThreadPool.UnsafeQueueUserWorkItem(deferred, preferLocal: false);
        }
    }

    private IThreadPoolWorkItem? TakeDeferred()
    {
        IThreadPoolWorkItem? deferred = _deferred;
        _deferred = null;
        return deferred;
    }

    public readonly ref struct Scope
    {
        public void Dispose() => _collecting = null;
    }

    public readonly struct ResponseAwaiter(DeferredContinuation loop, ConfiguredValueTaskAwaitable<bool>.ConfiguredValueTaskAwaiter next)
        : ICriticalNotifyCompletion
    {
        public bool IsCompleted => loop._deferred is null && next.IsCompleted;

        public ResponseAwaiter GetAwaiter() => this;

        public bool GetResult() => next.GetResult();

        public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation)
        {
            // Take it first: from the next line on, the loop may run on another thread.
            IThreadPoolWorkItem? deferred = loop.TakeDeferred();
            next.UnsafeOnCompleted(continuation);
            deferred?.Execute();
        }
    }

    public readonly struct YieldAwaiter : ICriticalNotifyCompletion
    {
        public bool IsCompleted => false;

        public YieldAwaiter GetAwaiter() => this;

        public void GetResult()
        {
        }

        public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => Schedule(new WorkItem(continuation));
    }

    private sealed class WorkItem(Action continuation) : IThreadPoolWorkItem
    {
        public void Execute() => continuation();
    }
}
