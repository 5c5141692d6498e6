namespace LogBroker.Client;

/// <summary>Fires when the caller exceeds the maximum poll interval. Time spent waiting for a record does not count.</summary>
internal sealed class PollWatch : IDisposable
{
    private readonly TimeProvider _clock;
    private readonly TimeSpan _interval;
    private readonly Action _exceeded;
    private readonly ITimer _timer;
    private long _pollEndedAt;
    private volatile bool _isPolling;

    public PollWatch(TimeProvider clock, TimeSpan interval, Action exceeded)
    {
        _clock = clock;
        _interval = interval;
        _exceeded = exceeded;
        _pollEndedAt = clock.GetTimestamp();
        _isPolling = true;
        _timer = clock.CreateTimer(static self => ((PollWatch)self!).CheckInterval(), this, interval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Suspends the interval while the caller waits for a record.</summary>
    public void OnPoll() => _isPolling = true;

    /// <summary>Restarts the interval when the caller's request completes, fails or is cancelled.</summary>
    public void OnPollEnded()
    {
        Volatile.Write(ref _pollEndedAt, _clock.GetTimestamp());
        _isPolling = false;
    }

    public void Dispose() => _timer.Dispose();

    private void CheckInterval()
    {
        TimeSpan idle = _isPolling ? TimeSpan.Zero : _clock.GetElapsedTime(Volatile.Read(ref _pollEndedAt));
        if (idle >= _interval)
        {
            _exceeded();
            return;
        }

        try
        {
            _timer.Change(_interval - idle, Timeout.InfiniteTimeSpan);
        }
        catch (ObjectDisposedException)
        {
            // Disposed of during the check.
        }
    }
}
