namespace LogBroker.Storage;

/// <summary>Throttles and cancels the reads and writes of a compaction. Single-threaded; any thread may cancel the token.</summary>
/// <param name="time">The clock that the rate is measured by.</param>
/// <param name="bytesPerSecond">The rate; 0 is unlimited.</param>
/// <param name="stop">Cancels the compaction, including a throttling wait.</param>
public sealed class CleanerThrottle(TimeProvider time, long bytesPerSecond, CancellationToken stop)
{
    private readonly long _started = time.GetTimestamp();
    private long _bytes;

    /// <summary>Never throttles and is never cancelled.</summary>
    public static CleanerThrottle Unbounded { get; } = new(TimeProvider.System, 0, CancellationToken.None);

    /// <summary>True when the compaction is to end.</summary>
    public bool IsStopped => stop.IsCancellationRequested;

    /// <summary>Waits until this many more bytes are within the rate.</summary>
    public void Throttle(long bytes)
    {
        if (bytesPerSecond == 0)
        {
            return;
        }

        _bytes += bytes;
        double dueSeconds = (double)_bytes / bytesPerSecond;
        while (!IsStopped && dueSeconds - time.GetElapsedTime(_started).TotalSeconds is > 0.001 and double secondsLeft)
        {
            _ = stop.WaitHandle.WaitOne(TimeSpan.FromSeconds(Math.Min(secondsLeft, 1)));
        }
    }
}
