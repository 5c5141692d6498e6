namespace LogBroker.Cli;

/// <summary>Computes growth rates of per-partition values between samples. Drops values that a sample lacks. Thread-safe.</summary>
/// <param name="time">The clock.</param>
/// <param name="mayShrink">
/// False for a monotonic value. A lower reading then comes from a stale follower and is ignored, so the rebound is not counted as growth.
/// </param>
internal sealed class RateTracker(TimeProvider time, bool mayShrink)
{
    private readonly Lock _lock = new();
    private Dictionary<(string, string, int), (long Value, long At)> _last = [];
    private Dictionary<(string, string, int), (long Value, long At)> _current = [];
    private long _sampledAt;

    /// <summary>
    /// Starts a sample. Its values get the current time, because leaders respond promptly even if a dead node delays the rest.
    /// </summary>
    public void BeginSample()
    {
        lock (_lock)
        {
            _last = _current;
            _current = [];
            _sampledAt = time.GetTimestamp();
        }
    }

    /// <summary>Returns the sum of the rates, rounded to a tenth; null without earlier values. A negative value means unknown.</summary>
    public double? PerSecond(IEnumerable<((string Owner, string Topic, int Partition) Key, long Value)> numbers)
    {
        double? sum = null;
        lock (_lock)
        {
            long now = _sampledAt;
            foreach (((string, string, int) key, long value) in numbers.Where(n => n.Value >= 0))
            {
                bool isKnown = _last.TryGetValue(key, out (long Value, long At) last) && now > last.At;
                _current[key] = isKnown && value < last.Value && !mayShrink ? last : (value, now);
                if (isKnown)
                {
                    sum = (sum ?? 0) + (Math.Max(0, value - last.Value) / time.GetElapsedTime(last.At, now).TotalSeconds);
                }
            }
        }

        return sum is { } some ? Math.Round(some, 1) : null;
    }
}
