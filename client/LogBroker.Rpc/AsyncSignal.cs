using System.Threading.Tasks.Sources;

namespace LogBroker.Rpc;

/// <summary>
/// An auto-reset event for the loop that writes a stream. The thread that sets it chooses whether the loop continues on the thread pool,
/// or inline, which saves a thread hop. Waiting allocates nothing. One waiter at a time; any thread may set it.
/// </summary>
public sealed class AsyncSignal : IValueTaskSource
{
    private const int Unset = 0;
    private const int IsSet = 1;
    private const int Awaited = 2;

    private ManualResetValueTaskSourceCore<bool> _core;
    private int _state;

    /// <summary>Completes when the signal was set since the last wait ended.</summary>
    public ValueTask WaitAsync()
    {
        _core.Reset();
        if (Interlocked.CompareExchange(ref _state, Awaited, Unset) == Unset)
        {
            return new ValueTask(this, _core.Version);
        }

        Interlocked.Exchange(ref _state, Unset);
        return default;
    }

    /// <summary>Wakes the waiter, or lets its next wait pass.</summary>
    /// <param name="inline">True runs the waiter on this thread until it waits again. The caller must hold no lock.</param>
    public void Set(bool inline = false)
    {
        if (Interlocked.Exchange(ref _state, IsSet) == Awaited)
        {
            _core.RunContinuationsAsynchronously = !inline;
            _core.SetResult(true);
        }
    }

    void IValueTaskSource.GetResult(short token)
    {
        _core.GetResult(token);
        Interlocked.Exchange(ref _state, Unset);
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);
}
