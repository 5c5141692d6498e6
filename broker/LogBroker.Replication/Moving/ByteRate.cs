namespace LogBroker.Replication;

/// <summary>The recent growth rate of a byte counter, smoothed over a few seconds. Not thread-safe.</summary>
/// <param name="bytes">The counter's initial value.</param>
/// <param name="sinceMs">The time of that value.</param>
internal sealed class ByteRate(long bytes, long sinceMs)
{
    private const int SampleMsMin = 250;
    private const int WindowMs = 3_000;

    private long _bytes = bytes;
    private long _atMs = sinceMs;
    private long _coveredMs;

    /// <summary>0 until the first sample interval has passed.</summary>
    public long PerSecond { get; private set; }

    /// <summary>Samples the counter's current value.</summary>
    public void Sample(long total, long nowMs)
    {
        long elapsedMs = nowMs - _atMs;
        if (elapsedMs < SampleMsMin)
        {
            return;
        }

        long keptMs = Math.Min(_coveredMs, Math.Max(0, WindowMs - elapsedMs));
        _coveredMs = keptMs + elapsedMs;
        PerSecond = ((PerSecond * keptMs) + ((total - _bytes) * 1000)) / _coveredMs;
        _bytes = total;
        _atMs = nowMs;
    }
}
