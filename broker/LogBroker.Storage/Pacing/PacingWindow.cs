namespace LogBroker.Storage;

/// <summary>
/// Learns how many bytes of bulk I/O a disk finishes within a few milliseconds, as TCP's delay-based congestion control does for a link.
/// The window grows while pieces finish sooner than the target, and shrinks while they take longer. Not thread-safe.
/// </summary>
/// <param name="bytesMin">The window never gets smaller, so bulk I/O never starves.</param>
internal sealed class PacingWindow(int bytesMin)
{
    private const int BytesMax = 32 << 20;

    /// <summary>The wait that bulk I/O may cause even on the fastest disk. Shorter times cannot be told from thread scheduling.</summary>
    private static readonly TimeSpan DelayMin = TimeSpan.FromMilliseconds(1.5);

    private double _bytes = bytesMin;

    /// <summary>How long a small sync takes while the disk has no other work; null before the first.</summary>
    private TimeSpan? _latency;

    public int Bytes => (int)_bytes;

    /// <summary>Learns the disk's latency. A sync beside bulk I/O may have waited for it, so it can only lower the estimate.</summary>
    public void OnSmallSync(TimeSpan duration, bool wasAlone)
    {
        if (_latency is not { } latency)
        {
            _latency = duration;
        }
        else if (duration < latency)
        {
            _latency = (latency + duration) / 2;
        }
        else if (wasAlone)
        {
            _latency = latency + (TimeSpan.FromTicks(Math.Min((duration - latency).Ticks, latency.Ticks)) / 16);
        }
    }

    /// <summary>Adapts the window to a finished piece.</summary>
    /// <param name="bytes">The piece's size.</param>
    /// <param name="duration">Its time at the disk.</param>
    /// <param name="scale">The multiple of the window, and so of the target, that applied to it.</param>
    /// <param name="wasLimited">True if the window delayed or shortened it. Otherwise it does not show that the disk can do more.</param>
    public void OnPiece(int bytes, TimeSpan duration, int scale, bool wasLimited)
    {
        if (_latency is not { } latency || duration <= latency / 2)
        {
            return; // the page cache has served it
        }

        TimeSpan target = ((2 * latency) + DelayMin) * scale;
        double share = (double)bytes / scale;
        if (duration > target)
        {
            _bytes = Math.Max(bytesMin, _bytes - (share / 2 * (1 - (target / duration))));
        }
        else if (wasLimited)
        {
            _bytes = Math.Min(BytesMax, _bytes + (share / 4 * (1 - (duration / target))));
        }
    }
}
