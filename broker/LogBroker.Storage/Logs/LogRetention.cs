using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Advances the log start durably, then deletes the segments before it (R26). Used only by the log's single writer.</summary>
/// <remarks>R26 is in docs/internals/replication.md.</remarks>
internal sealed class LogRetention(
    PublishedLog log, SegmentRoller roller, LogFlush flush, LogCheckpoint checkpoint, EpochMarker? startToBackUp)
{
    private EpochMarker? _pendingStartBackup = startToBackUp;

    public void Advance(Offset offset)
    {
        log.RequireUsable();
        LogBounds bounds = log.Bounds;
        if (offset <= bounds.LogStart)
        {
            return;
        }

        Invariant.RequireAtMost(offset, Offset.Min(bounds.HighWatermark, bounds.Flushed));
        log.RunOrExit("advance of the log start", () =>
        {
            EpochMarker start = log.Epochs.RepeatedMarkerAt(offset);
            var batch = new StateBatch();
            StoredLogStart.Put(batch, log.Id, start);
            if (flush.LastMark.TailBase != Offset.None)
            {
                checkpoint.AddMark(batch, flush.LastMark);
            }

            log.Env.State.Write(batch, sync: true);
            BackUpLogStart(start);
            log.Publish(log.Bounds.With(start: start.Position));
        });
        _ = DeleteSegmentsBeforeLogStart();
    }

    public bool DeleteSegmentsBeforeLogStart()
    {
        log.RequireUsable();
        Offset start = log.Bounds.LogStart;
        if (log.CloseReason is null && log.Map.Tail is not null && start == log.Bounds.End)
        {
            _ = roller.TryRollIdle();
        }

        int before = log.Map.Segments.Length;
        log.RunOrExit("removal of deleted segments", () =>
        {
            DeleteSegmentsBefore(start);
            if (_pendingStartBackup is { } pending && pending.Position == log.Bounds.Start)
            {
                BackUpLogStart(pending);
            }
        });
        return log.Map.Segments.Length < before;
    }

    public bool TryRoll()
    {
        log.RequireUsable();
        return log.CloseReason is null && log.Map.Tail is not null && roller.TryRollIdle();
    }

    public int Apply(long nowMs)
    {
        Offset start = RetentionStart(nowMs);
        int before = log.Map.Segments.Length;
        Advance(start);
        return before - log.Map.Segments.Length;
    }

    public Offset RetentionStart(long nowMs) => log.Config is { HasDeletePolicy: true } config
        ? RetentionStart(nowMs, config.RetentionMs, config.RetentionBytes, log.Bounds.End)
        : log.Bounds.LogStart;

    public Offset RetentionStart(long nowMs, long retentionMs, long retentionBytes, Offset limit)
    {
        log.RequireUsable();
        if (log.CloseReason is not null || log.Map.Tail is null)
        {
            return log.Bounds.LogStart;
        }

        roller.RollIfDue(nowMs, retentionMs);
        SegmentMap map = log.Map;
        limit = Offset.Min(limit, Offset.Min(log.Bounds.HighWatermark, log.Bounds.Flushed));
        IEnumerable<SegmentInfo> segments = map.Segments.Select(static each => new SegmentInfo(each.Base, each.Bytes, -1, each.Times));
        return Offset.Max(log.Bounds.LogStart, new RetentionRule(retentionMs, retentionBytes, nowMs).StartOf(segments, map.Bytes, limit));
    }

    public void SetUnknownAppendTimes(AppendTime now)
    {
        foreach (Segment segment in log.Map.Segments)
        {
            if (segment.NextOffset != segment.Base && segment.Times.IsLessCertainThan(now))
            {
                segment.Times = segment.Times.AppendedBy(now);
                checkpoint.OnSegmentsChanged();
            }
        }
    }

    /// <summary>Writes the log start to its backup file. Deferred on a full disk: the deletion may free space.</summary>
    public void BackUpLogStart(EpochMarker start)
    {
        _pendingStartBackup = null;
        try
        {
            LogStartFile.Store(log.Env.Disk, log.Directory, start);
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            _pendingStartBackup = start;
        }
    }

    private void DeleteSegmentsBefore(Offset start)
    {
        SegmentMap old = log.Map;
        int dropCount = 0;
        while (dropCount + 1 < old.Segments.Length && old.Segments[dropCount + 1].Base <= start)
        {
            dropCount++;
        }

        dropCount = log.Env.Deletions?.AdmitSegments(dropCount) ?? dropCount;
        if (dropCount == 0 || !TrySyncName(old.Segments[dropCount]))
        {
            return;
        }

        Offset first = old.Segments[dropCount].Base;
        log.Publish(log.Epochs.StartingWith(log.Epochs.RepeatedMarkerAt(first)));
        log.Publish(old.DropFirst(dropCount));
        for (int i = 0; i < dropCount; i++)
        {
            log.Delete(old.Segments[i]);
        }

        checkpoint.OnSegmentsChanged();
    }

    /// <summary>
    /// Syncs the directory entry of the segment that becomes the first, unless a flush has covered it. Otherwise a power failure could keep
    /// only a later segment, and recovery would report this one as lost (R57). False if the process has no descriptor for that now.
    /// </summary>
    private bool TrySyncName(Segment first)
    {
        try
        {
            if (first.Base > flush.LastMark.TailBase)
            {
                log.Env.Disk.SyncDirectory(log.Directory);
            }

            return true;
        }
        catch (DiskBusyException)
        {
            return false;
        }
    }
}
