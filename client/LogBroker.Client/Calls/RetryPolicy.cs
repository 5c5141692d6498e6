namespace LogBroker.Client;

/// <summary>
/// Exponential backoff from <paramref name="min"/> to <paramref name="max"/>. Each wait is drawn from the upper half of its range so that
/// clients do not retry in lockstep. Thread-safe.
/// </summary>
internal sealed class RetryPolicy(TimeSpan min, TimeSpan max, Func<double> random)
{
    public RetryPolicy(LogBrokerClientOptions options)
        : this(options.RetryBackoff, options.RetryBackoffMax, Random.Shared.NextDouble)
    {
    }

    /// <summary>The backoff after this many failed attempts (from 1); at least the delay that the server requests.</summary>
    public TimeSpan Wait(int failedAttempts, TimeSpan? retryAfter = null)
    {
        int doublings = Math.Clamp(failedAttempts - 1, 0, 30);
        double full = Math.Min(max.Ticks, min.Ticks * (double)(1L << doublings));
        var wait = new TimeSpan((long)(full * (0.5 + (0.5 * random()))));
        return retryAfter is { } requested && requested > wait ? requested : wait;
    }
}
