using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Verifies the flushed batches of one segment of an open log on the disk itself. It does not hold the segment, so the log may replace or
/// delete that meanwhile. Deleted records count while their segment remains, because a recovery that scans it would stop there.
/// </summary>
public sealed class SegmentScrub : SegmentCheck
{
    private readonly PublishedLog _log;
    private readonly Segment _segment;

    private SegmentScrub(PublishedLog log, Segment segment, LogEpochs epochs, Offset from, Offset end, long? endPosition)
        : base(WindowOf(segment), segment.Base, epochs, () => segment.Index.TryEntries(log.Env.Disk, segment.Bytes), from, end, endPosition)
    {
        _log = log;
        _segment = segment;
        LogStart = log.Bounds.LogStart;
    }

    /// <summary>False once the segment is no longer part of the log. What was read then proves nothing.</summary>
    public bool IsCurrent => !_segment.IsRemoved && !(EndsLog && _segment.Bytes < EndPosition); // a roll moves those markers

    /// <summary>True if it verifies only the epoch markers after the log's last record.</summary>
    public bool IsOfLastMarkers => EndsLog;

    /// <summary>The first damage so far, or null.</summary>
    public LogDamage? Damage => IsCurrent ? FirstDamage : null;

    /// <summary>True if the disk has space for the repaired segment.</summary>
    public bool HasSpaceForRepair => _log.Env.Space.FitsInHeadroom(_segment.Bytes);

    /// <summary>Quarantines the log for <see cref="Damage"/>, if there is any.</summary>
    public void Quarantine()
    {
        if (Damage is { } damage)
        {
            _ = _log.Quarantine(damage);
        }
    }

    /// <summary>As <see cref="PartitionLog.Scrub"/>.</summary>
    internal static SegmentScrub? Begin(PublishedLog log, Offset from, Offset until)
    {
        while (true)
        {
            LogEpochs epochs = log.Epochs;
            LogBounds bounds = log.Bounds;
            SegmentMap map = log.Map;
            if (epochs != log.Epochs)
            {
                continue; // they are published one after the other
            }

            int at = map.IndexOf(Offset.Max(from, bounds.LogStart));
            if (at < 0 || log.IsClosed)
            {
                return null;
            }

            Segment segment = map.Segments[at];
            from = Offset.Max(from, segment.Base);
            Offset end = Offset.Min(segment.NextOffset, bounds.Flushed);
            return from < Offset.Min(end, until) ? new SegmentScrub(log, segment, epochs, from, end, segment.Bytes) : null;
        }
    }

    /// <summary>As <see cref="PartitionLog.ScrubLastMarkers"/>.</summary>
    internal static SegmentScrub? BeginAtEnd(PublishedLog log)
    {
        LogEpochs epochs = log.Epochs;
        LogBounds bounds = log.Bounds;
        bool isSettled = !log.IsClosed && !bounds.IsDirty && epochs == log.Epochs && epochs.Last == bounds.Appended.Epoch;
        return isSettled && log.Map.Tail is { } tail && tail.Base == bounds.TailBase && tail.Bytes == bounds.TailBytes
            && (tail.Base == bounds.End || epochs.Markers[^1].Start == bounds.End)
                ? new SegmentScrub(log, tail, epochs, bounds.End, bounds.End, bounds.TailBytes) { EndsLog = true }
                : null;
    }

    private static FileWindow WindowOf(Segment segment) => new(segment.Env, segment.Path, segment.Bytes, bypassesCache: true);
}
