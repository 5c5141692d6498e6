using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Syncs a log's files and tracks the durable position. A flush lane syncs while it holds <see cref="PublishedLog.FlushGate"/>; the
/// log's writer then publishes the flushed position, unless the log was truncated meanwhile. R9 is in docs/internals/replication.md.
/// </summary>
internal sealed class LogFlush(PublishedLog log)
{
    /// <summary>For this long after a large flush, a log's small flushes count as part of its bulk load.</summary>
    private static readonly TimeSpan BulkLoadTime = TimeSpan.FromMilliseconds(500);

    private long? _largeFlushAt; // belongs to the lane that has the log
    private int _truncations; // changed by the writer; read by the lanes under the gate
    private FlushMark? _flushed; // the last flush's mark; guarded by the gate

    /// <summary>The durable position as known to the writer, with its file position.</summary>
    public FlushMark LastMark { get; private set; } =
        new(log.Bounds.Durable, 0, log.Bounds.TailBase, log.Bounds.TailBytes);

    public FlushRequest Request { get; } = new();

    /// <summary>False when the log is closed or has failed, and must not be flushed. Call under the flush gate.</summary>
    public bool IsOpen => !log.IsClosedOrFailed;

    /// <summary>
    /// The last flush's mark. Null when the log is closed, or has been truncated or has got other segments since: the next flush then
    /// stores a checkpoint. Call under the flush gate.
    /// </summary>
    public FlushMark? FlushedMark =>
        IsOpen && _flushed is { } mark && mark.Truncations == _truncations && mark.TailBase == log.Map.Tail?.Base ? mark : null;

    /// <summary>An estimate of the active segment's bytes that no flush has covered, for the choice of a lane. Needs no gate.</summary>
    public long UnflushedBytes
    {
        get
        {
            LogBounds bounds = log.Bounds;
            return _flushed is { } flushed && flushed.TailBase == bounds.TailBase
                ? bounds.TailBytes - flushed.TailBytes
                : log.Map.Tail?.File.DirtyBytes ?? 0;
        }
    }

    /// <summary>The bytes that a sync would have to write, including those that the journal has. Needs no gate.</summary>
    public long DirtyBytes
    {
        get
        {
            long bytes = 0;
            foreach (Segment segment in log.Map.Segments)
            {
                bytes += segment.File.DirtyBytes;
            }

            return bytes;
        }
    }

    /// <summary>True if a sync would write many bytes, or finish the roll of a large segment.</summary>
    public bool NeedsLargeSync
    {
        get
        {
            foreach (Segment segment in log.Map.Segments)
            {
                if (IsLargeRoll(segment))
                {
                    return true;
                }
            }

            return DirtyBytes > log.Env.SmallFlushBytesMax;
        }
    }

    /// <summary>True if the active segment's file has never been synced. That takes several syncs, and may be slow on ext4.</summary>
    public bool HasNewFile => log.Map.Tail is { IsDirectoryUnsynced: true };

    /// <summary>True if the log had a large flush recently. For the thread that routes or flushes the log.</summary>
    public bool IsUnderBulkLoad => _largeFlushAt is { } at && log.Env.Time.GetElapsedTime(at) <= BulkLoadTime;

    /// <summary>Updates <see cref="IsUnderBulkLoad"/> from the bytes that wait for a flush now.</summary>
    public void DetectBulkLoad()
    {
        if (UnflushedBytes > log.Env.BulkLoadBytesMin)
        {
            _largeFlushAt = log.Env.Time.GetTimestamp();
        }
    }

    /// <summary>Takes the flush gate. Truncation and closing wait until <see cref="Exit"/>.</summary>
    public void Enter() => log.FlushGate.Enter();

    /// <summary>Takes the flush gate, unless another thread holds it.</summary>
    public bool TryEnter() => log.FlushGate.TryEnter();

    public void Exit() => log.FlushGate.Exit();

    /// <summary>Writes the oldest dirty bytes to the disk, and returns their number. Waits for the pacer, so never hold the gate.</summary>
    public long WriteBackPiece()
    {
        foreach (Segment segment in log.Map.Segments)
        {
            if (segment.File.DirtyBytes > 0)
            {
                return segment.File.WriteBackPiece(log.Env.Pacer);
            }
        }

        return 0;
    }

    /// <summary>Writes the index files of rolled segments to the disk. Waits for the pacer, so never hold the gate.</summary>
    public void WriteBackIndexes()
    {
        foreach (Segment segment in log.Map.Segments)
        {
            if (IsLargeRoll(segment) && !log.IsClosed)
            {
                segment.Index.WriteBack(log.Env.Disk, log.Env.Pacer);
            }
        }
    }

    /// <summary>Starts writing the active segment to the disk, before <see cref="SyncFiles"/>.</summary>
    public void StartWriteBack() => log.Map.Tail?.File.StartWriteBack();

    /// <summary>As <see cref="SyncFiles"/>, but returns null at a system limit, such as that of open files.</summary>
    public FlushMark? TrySyncFiles()
    {
        BeginSync();
        try
        {
            return SyncFiles();
        }
        catch (DiskBusyException)
        {
            return null;
        }
    }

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
        BeginSync();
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

    private void BeginSync()
    {
        Request.OnSyncing();
        DetectBulkLoad();
    }

    private bool IsLargeRoll(Segment segment) => segment.IsClosed && segment.IsDirty && segment.Bytes > log.Env.SmallFlushBytesMax;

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
