using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Syncs a log's files and tracks the durable position. The flush thread syncs while it holds <see cref="PublishedLog.FlushGate"/>; the
/// log's writer then publishes the flushed position, unless the log was truncated meanwhile. R9 is in docs/internals/replication.md.
/// </summary>
internal sealed class LogFlush(PublishedLog log)
{
    private int _isRequested;
    private int _truncations; // changed by the writer; read by the flush thread under the gate
    private FlushMark? _flushed; // the last group commit's mark; guarded by the gate

    /// <summary>The durable position as known to the writer, with its file position.</summary>
    public FlushMark LastMark { get; private set; } =
        new(log.Bounds.Durable, 0, log.Bounds.TailBase, log.Bounds.TailBytes);

    /// <summary>True for the first request between two group commits.</summary>
    public bool TryRequest() => Interlocked.Exchange(ref _isRequested, 1) == 0;

    /// <summary>Starts flushing this log. Truncation and closing wait until <see cref="Exit"/>. False when closed.</summary>
    public bool TryEnter()
    {
        log.FlushGate.Enter();
        Volatile.Write(ref _isRequested, 0);
        if (!log.IsClosedOrFailed)
        {
            return true;
        }

        log.FlushGate.Exit();
        return false;
    }

    /// <summary>
    /// As <see cref="TryEnter"/>, but only to store the last group commit's mark. False when the log is closed, or has been truncated or
    /// has got other segments since: the next group commit then stores a checkpoint.
    /// </summary>
    public bool TryEnterFlushed(out FlushMark mark)
    {
        log.FlushGate.Enter();
        mark = _flushed.GetValueOrDefault();
        if (!log.IsClosedOrFailed && mark.Truncations == _truncations && mark.TailBase == log.Map.Tail?.Base)
        {
            return true;
        }

        log.FlushGate.Exit();
        return false;
    }

    public void Exit() => log.FlushGate.Exit();

    /// <summary>Starts writing the active segment to the disk, before <see cref="SyncFiles"/>.</summary>
    public void StartWriteBack() => log.Map.Tail?.File.StartWriteBack();

    /// <summary>Syncs all appends: first the directory, then the files in offset order (R9 e). Call under the flush gate.</summary>
    public FlushMark SyncFiles()
    {
        LogBounds bounds = log.Bounds;
        SegmentMap map = log.Map;
        var mark = new FlushMark(bounds.Appended, _truncations, bounds.TailBase, bounds.TailBytes);
        bool isDirectoryUnsynced = false;
        foreach (Segment segment in map.Segments)
        {
            isDirectoryUnsynced |= segment.TryClearDirectoryUnsynced();
        }

        if (isDirectoryUnsynced)
        {
            SyncDirectoryEntries(map);
        }

        foreach (Segment segment in map.Segments)
        {
            if (segment.IsDirty && segment.TryHold())
            {
                SyncHeld(segment);
                segment.Release();
            }
        }

        _flushed = mark;
        return mark;
    }

    /// <summary>
    /// Returns the appends since the last group commit if copying them makes the log durable: they lie in the segment of that commit, and
    /// no name, length or other file needs a sync (J1 in docs/internals/storage.md). Else null. Call under the flush gate.
    /// </summary>
    public UnsyncedRange? FindUnsyncedRange()
    {
        LogBounds bounds = log.Bounds;
        SegmentMap map = log.Map;
        if (_flushed is not { } flushed || flushed.Truncations != _truncations || flushed.TailBase != bounds.TailBase)
        {
            return null;
        }

        if (bounds.Appended.Epoch != flushed.Position.Epoch && log.Epochs.LastVoters is not null)
        {
            return null; // a former sole voter must know its voters also if the journal is damaged (J6)
        }

        if (map.Tail is not { IsClosed: false, IsDirectoryUnsynced: false, File.NeedsOwnSync: false } tail
            || tail.Base != bounds.TailBase)
        {
            return null;
        }

        foreach (Segment segment in map.Segments)
        {
            if (segment != tail && segment.IsDirty)
            {
                return null;
            }
        }

        var mark = new FlushMark(bounds.Appended, _truncations, bounds.TailBase, bounds.TailBytes);
        return new UnsyncedRange(tail.File, (int)flushed.TailBytes, (int)(bounds.TailBytes - flushed.TailBytes), mark);
    }

    /// <summary>Notes that a range is durable in the journal. Its segment stays dirty. Call under the flush gate.</summary>
    public void OnJournaled(UnsyncedRange range) => _flushed = range.Mark;

    /// <summary>Publishes the new durable position. Returns false and changes nothing if the log was truncated meanwhile.</summary>
    public bool Complete(FlushMark mark)
    {
        if (mark.Truncations != _truncations)
        {
            return false;
        }

        LogBounds bounds = log.Bounds;
        if (mark.Position > bounds.Durable)
        {
            log.Publish(bounds.With(durable: mark.Position));
        }

        LastMark = mark;
        return true;
    }

    /// <summary>Starts a truncation, which voids the marks of earlier flushes. Call under the flush gate.</summary>
    public void BeginTruncation() => _truncations++;

    /// <summary>Sets the mark after a truncation, which does its own sync.</summary>
    public void MarkTruncated(LogPosition position, Offset tailBase, long tailBytes) =>
        LastMark = new FlushMark(position, _truncations, tailBase, tailBytes);

    private void SyncDirectoryEntries(SegmentMap map)
    {
        try
        {
            log.Env.Disk.SyncDirectory(log.Directory);
        }
        catch (DiskBusyException)
        {
            // Nothing was synced: the directory could not even be opened.
            foreach (Segment segment in map.Segments)
            {
                segment.MarkDirectoryUnsynced();
            }

            throw;
        }
    }

    private void SyncHeld(Segment segment)
    {
        bool isClosed = segment.IsClosed;
        if (!segment.TryClearDirty())
        {
            return;
        }

        long started = log.Env.Time.GetTimestamp();
        try
        {
            if (isClosed)
            {
                segment.File.Sync();
            }
            else
            {
                segment.File.SyncData();
            }
        }
        catch (DiskBusyException)
        {
            segment.MarkDirty(); // it could not even be opened
            throw;
        }

        log.Env.Metrics.FsyncSeconds.Record(log.Env.Time.GetElapsedTime(started).TotalSeconds);
        if (isClosed)
        {
            segment.Index.Sync(log.Env.Disk);
        }
    }
}
