namespace LogBroker.Client;

/// <summary>Fires when the caller exceeds the maximum poll interval. Time spent waiting for a record does not count.</summary>
internal sealed class PollWatch : IDisposable
{
    private readonly TimeProvider _clock;
    private readonly TimeSpan _interval;
    private readonly Action _exceeded;
    private readonly ITimer _timer;
    private long _answeredAt;
    private volatile bool _isAsking;

    public PollWatch(TimeProvider clock, TimeSpan interval, Action exceeded)
    {
        _clock = clock;
        _interval = interval;
        _exceeded = exceeded;
        _answeredAt = clock.GetTimestamp();
        _isAsking = true;
        _timer = clock.CreateTimer(static self => ((PollWatch)self!).Look(), this, interval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Suspends the interval while the caller waits for a record.</summary>
    public void Asked() => _isAsking = true;

    /// <summary>Restarts the interval when the caller's request completes, fails or is cancelled.</summary>
    public void Answered()
    {
        Volatile.Write(ref _answeredAt, _clock.GetTimestamp());
        _isAsking = false;
    }

    public void Dispose() => _timer.Dispose();

    private void Look()
    {
        TimeSpan silent = _isAsking ? TimeSpan.Zero : _clock.GetElapsedTime(Volatile.Read(ref _answeredAt));
        if (silent >= _interval)
        {
            _exceeded();
            return;
        }

        try
        {
            _timer.Change(_interval - silent, Timeout.InfiniteTimeSpan);
        }
        catch (ObjectDisposedException)
        {
            // Disposed of during the check.
        }
    }
}
