namespace LogBroker.Cli;

/// <summary>How fast numbers of partitions grow from look to look. One that a look does not have is forgotten. Thread-safe.</summary>
/// <param name="time">The clock.</param>
/// <param name="mayShrink">
/// False for a number that never falls, so a lower one is the late word of a follower and its return is no growth.
/// </param>
internal sealed class Growth(TimeProvider time, bool mayShrink)
{
    private readonly Lock _lock = new();
    private Dictionary<(string, string, int), (long Value, long At)> _last = [];
    private Dictionary<(string, string, int), (long Value, long At)> _now = [];
    private long _lookedAt;

    /// <summary>Begins a look. Its numbers count as of now: leaders answer at once, though the look may wait for a dead node.</summary>
    public void BeginLook()
    {
        lock (_lock)
        {
            (_last, _now, _lookedAt) = (_now, [], time.GetTimestamp());
        }
    }

    /// <summary>The sum of their rates, to a tenth; null when none was known before. A negative number is an unknown one.</summary>
    public double? PerSecond(IEnumerable<((string Owner, string Topic, int Partition) Key, long Value)> numbers)
    {
        double? sum = null;
        lock (_lock)
        {
            long now = _lookedAt;
            foreach (((string, string, int) key, long value) in numbers.Where(n => n.Value >= 0))
            {
                bool isKnown = _last.TryGetValue(key, out (long Value, long At) last) && now > last.At;
                _now[key] = isKnown && value < last.Value && !mayShrink ? last : (value, now);
                sum = isKnown ? (sum ?? 0) + (Math.Max(0, value - last.Value) / time.GetElapsedTime(last.At, now).TotalSeconds) : sum;
            }
        }

        return sum is { } some ? Math.Round(some, 1) : null;
    }
}
