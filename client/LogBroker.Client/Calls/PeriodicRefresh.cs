namespace LogBroker.Client;

/// <summary>Runs a refresh periodically, one at a time. It ends with its owner, even one that is not disposed of. Thread-safe.</summary>
internal sealed class PeriodicRefresh : IDisposable
{
    private readonly Func<Task> _refresh;
    private readonly ITimer _timer;
    private int _isRefreshing;

    /// <param name="clock">The clock.</param>
    /// <param name="period">The time between two refreshes.</param>
    /// <param name="refresh">Never fails.</param>
    public PeriodicRefresh(TimeProvider clock, TimeSpan period, Func<Task> refresh)
    {
        _refresh = refresh;

        // The timer must keep neither the creator's trace context nor the owner alive.
        using AsyncFlowControl detached = ExecutionContext.SuppressFlow();
        _timer = clock.CreateTimer(OnTimer, new WeakReference<PeriodicRefresh>(this), period, period);
    }

    public void Dispose() => _timer.Dispose();

    private static void OnTimer(object? state)
    {
        if (((WeakReference<PeriodicRefresh>)state!).TryGetTarget(out PeriodicRefresh? refresh))
        {
            _ = refresh.RunAsync();
        }
    }

    private async Task RunAsync()
    {
        if (Interlocked.Exchange(ref _isRefreshing, 1) == 0)
        {
            await _refresh().ConfigureAwait(false);
            Volatile.Write(ref _isRefreshing, 0);
        }
    }
}
