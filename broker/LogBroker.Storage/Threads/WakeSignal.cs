namespace LogBroker.Storage;

/// <summary>An auto-reset event for one thread, which costs no system call while that thread is awake. Any thread may set it.</summary>
public sealed class WakeSignal : IWakeable
{
    private const int Unset = 0;
    private const int IsSet = 1;
    private const int Sleeping = 2;

    private readonly AutoResetEvent _event = new(false);
    private int _state;

    public bool IsSleeping => Volatile.Read(ref _state) == Sleeping;

    public void Set()
    {
        if (Interlocked.Exchange(ref _state, IsSet) == Sleeping)
        {
            _event.Set();
        }
    }

    /// <summary>Waits unless it was set since the last wait. It may return early.</summary>
    public void Wait(int timeoutMs = Timeout.Infinite)
    {
        if (Interlocked.CompareExchange(ref _state, Sleeping, Unset) == Unset)
        {
            _ = _event.WaitOne(timeoutMs);
        }

        Interlocked.Exchange(ref _state, Unset);
    }

    void IWakeable.Wake(bool mayRunInline) => Set();
}
