namespace LogBroker.Mirror.Rates;

/// <summary>
/// Limits records or bytes per second: waits when ahead of schedule, and after a stall catches up by at most one second. Thread-safe.
/// </summary>
internal sealed class RatePacer(double perSecond, TimeProvider time)
{
    private static readonly TimeSpan DelayMin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long _startedAt = time.GetTimestamp();
    private long _counted;

    /// <summary>Counts an amount, and waits until it may be sent.</summary>
    public ValueTask WaitAsync(long amount, CancellationToken ct)
    {
        lock (_lock)
        {
            TimeSpan ahead = TimeSpan.FromSeconds(_counted / perSecond) - time.GetElapsedTime(_startedAt);
            if (ahead < -CatchUpMax)
            {
                _startedAt = time.GetTimestamp();
                _counted = 0;
            }

            _counted += amount;
            return ahead > DelayMin ? new ValueTask(Task.Delay(ahead, time, ct)) : ValueTask.CompletedTask;
        }
    }
}
