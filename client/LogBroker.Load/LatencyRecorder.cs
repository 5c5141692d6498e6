using System.Diagnostics;
using HdrHistogram;

namespace LogBroker.Load;

/// <summary>
/// Latencies of a run in microseconds, to three significant digits, as one histogram and one per second. What was due outside of the
/// measured part is ignored, so that a warm-up leaves no trace however late it ends. Thread-safe.
/// </summary>
internal sealed class LatencyRecorder
{
    /// <summary>Longer ones count as ten minutes in the percentiles; the maximum is exact.</summary>
    private const long MicrosecondsMax = 600_000_000;

    private readonly Lock _lock = new();
    private readonly long _startTicks;
    private readonly LongHistogram _all = NewHistogram();
    private readonly LongHistogram?[] _seconds;
    private readonly double[] _secondsMax;
    private double _max;
    private long _lastTicks;

    /// <param name="startTicks">Begin of the measured part, a timestamp of <see cref="Stopwatch"/>.</param>
    /// <param name="duration">Its length.</param>
    /// <param name="keepsSeconds">False omits the histograms per second, whose memory grows with the duration.</param>
    public LatencyRecorder(long startTicks, TimeSpan duration, bool keepsSeconds = true)
    {
        _startTicks = startTicks;
        EndTicks = startTicks + MeasuredSpan.TicksOf(duration);
        _seconds = new LongHistogram?[keepsSeconds ? Math.Max(1, (int)Math.Ceiling(duration.TotalSeconds)) : 0];
        _secondsMax = new double[_seconds.Length];
    }

    /// <summary>End of the measured part.</summary>
    public long EndTicks { get; }

    public long Count => Locked(() => _all.TotalCount);

    public double Max => Locked(() => _max);

    public double Mean => Locked(_all.GetMean);

    /// <summary>The latest actual time that was recorded.</summary>
    public long LastTicks => Locked(() => _lastTicks);

    /// <summary>Records the latency between an intended and an actual <see cref="Stopwatch"/> timestamp.</summary>
    public void Record(long intendedTicks, long happenedTicks)
    {
        if (intendedTicks < _startTicks || intendedTicks >= EndTicks)
        {
            return;
        }

        double microseconds = Math.Max(0, (happenedTicks - intendedTicks) * 1e6 / Stopwatch.Frequency);
        long rounded = Math.Min((long)Math.Round(microseconds), MicrosecondsMax);
        int second = (int)Math.Min((intendedTicks - _startTicks) / Stopwatch.Frequency, _seconds.Length - 1);
        lock (_lock)
        {
            _all.RecordValue(rounded);
            _max = Math.Max(_max, microseconds);
            _lastTicks = Math.Max(_lastTicks, happenedTicks);
            if (_seconds.Length > 0)
            {
                (_seconds[second] ??= NewHistogram()).RecordValue(rounded);
                _secondsMax[second] = Math.Max(_secondsMax[second], microseconds);
            }
        }
    }

    /// <summary>The latency at a percentile from 0 to 100; 0 if nothing was recorded.</summary>
    public double At(double percentile) => Locked(() => _all.TotalCount == 0 ? 0 : _all.GetValueAtPercentile(percentile));

    /// <summary>As <see cref="At"/>, but null if there are too few values for one to lie beyond the percentile.</summary>
    public double? Tail(double percentile) => Count * (100 - percentile) / 100 >= 1 - 1e-9 ? At(percentile) : null;

    /// <summary>The seconds in which a record was due.</summary>
    public List<(int Second, double P50, double P99, double Max)> Seconds()
    {
        var seconds = new List<(int, double, double, double)>();
        lock (_lock)
        {
            for (int i = 0; i < _seconds.Length; i++)
            {
                if (_seconds[i] is { } histogram)
                {
                    seconds.Add((i, histogram.GetValueAtPercentile(50), histogram.GetValueAtPercentile(99), _secondsMax[i]));
                }
            }
        }

        return seconds;
    }

    private static LongHistogram NewHistogram() => new(1, MicrosecondsMax, 3);

    private T Locked<T>(Func<T> read)
    {
        lock (_lock)
        {
            return read();
        }
    }
}
