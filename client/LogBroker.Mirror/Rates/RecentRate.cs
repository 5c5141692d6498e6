namespace LogBroker.Mirror.Rates;

/// <summary>Measures how fast a number has changed in about the last half minute. Not thread-safe.</summary>
internal sealed class RecentRate(TimeProvider time)
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan EstimateMax = TimeSpan.FromDays(365);

    private readonly Queue<(long At, long Value)> _samples = [];

    /// <summary>Adds a sample, and returns the change per second.</summary>
    public double PerSecond(long value)
    {
        long now = time.GetTimestamp();
        while (_samples.Count > 1 && time.GetElapsedTime(_samples.Peek().At, now) > Window)
        {
            _samples.Dequeue();
        }

        _samples.Enqueue((now, value));
        (long at, long oldest) = _samples.Peek();
        return at == now ? 0 : (value - oldest) / time.GetElapsedTime(at, now).TotalSeconds;
    }

    /// <summary>Adds a sample of the remaining work. Returns the time until none remains, or null if it is not shrinking.</summary>
    public TimeSpan? TimeLeft(long remaining) => remaining / -PerSecond(remaining) is > 0 and var left && left < EstimateMax.TotalSeconds
        ? TimeSpan.FromSeconds(Math.Ceiling(left))
        : null;
}
