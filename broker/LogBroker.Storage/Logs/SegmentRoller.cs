using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Closes a log's active segment and starts the next one. Used only by the log's single writer.</summary>
/// <remarks>Each new segment begins by repeating the last epoch marker. R-numbers refer to docs/internals/replication.md.</remarks>
internal sealed class SegmentRoller(PublishedLog log, TailWriter tailWriter, LogFlush flush, LogCheckpoint checkpoint)
{
    /// <summary>Rolls the active segment. Allowed only after a record (R9 b).</summary>
    public Segment Roll()
    {
        Segment previous = log.Map.Tail!;
        Invariant.Require(previous.EndsWithRecord);
        if (flush.LastMark.TailBase == Offset.None && log.Map.Segments.Length == 1)
        {
            SyncFirstSegmentName();
        }

        Segment created = StartSegment();
        if (!previous.IsClosed)
        {
            log.RunOrExit("closing of a segment", previous.Close);
        }

        log.Env.Metrics.SegmentsRolled.Add(1);
        return created;
    }

    /// <summary>Creates the file for the end of the log, with its repeated epoch marker unless the base is 0.</summary>
    public Segment StartSegment()
    {
        Offset baseOffset = log.Map.Tail is { } tail ? tail.NextOffset : log.Bounds.End;
        EpochMarker[] markers = baseOffset > Offset.Zero ? [new(log.Epochs.Last, baseOffset) { VoterSets = log.Epochs.LastVoters }] : [];
        Segment segment = CreateSegment(SegmentName.PathOf(log.Directory, baseOffset, SegmentName.Log), baseOffset, markers);
        segment.MarkDirectoryUnsynced();
        checkpoint.OnSegmentsChanged();
        log.Publish(log.Map.Add(segment));
        return segment;
    }

    /// <summary>
    /// Rolls an idle active segment, so that it can be deleted or compacted. False when it has no records, or is blocked by a reader, a
    /// flush or a full disk.
    /// </summary>
    public bool TryRollIdle()
    {
        Segment tail = log.Map.Tail!;
        if (tail.IsClosed || tail.NextOffset == tail.Base || !tailWriter.TryEraseLeftover())
        {
            return false;
        }

        try
        {
            if (!tail.EndsWithRecord)
            {
                return !log.Bounds.IsDirty && TryRollAfterMarkers(tail);
            }

            Segment created = Roll();
            log.PublishAppended(created, created.NextOffset);
            return true;
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            // The active segment stays until the disk has space for a new one.
            log.Env.Metrics.DiskFullRefusals.Add(1);
            return false;
        }
    }

    /// <summary>Rolls the active segment when it is older than segment.ms, or when all of it has expired.</summary>
    public void RollIfDue(long nowMs) => RollIfDue(nowMs, log.Config.HasDeletePolicy ? log.Config.RetentionMs : -1);

    /// <summary>As <see cref="RollIfDue(long)"/>, for records that expire after this time; never if it is -1.</summary>
    public void RollIfDue(long nowMs, long retentionMs)
    {
        Segment tail = log.Map.Tail!;
        TopicConfig config = log.Config;
        bool isOld = tail.Times.FirstMs >= 0 && nowMs - tail.Times.FirstMs >= config.RollMsMax
            && (tail.EndsWithRecord || config.IsCompacted); // a roll after markers syncs, which pays off only for compaction
        if (isOld || tail.HasExpired(retentionMs, nowMs))
        {
            _ = TryRollIdle();
        }
    }

    /// <summary>
    /// Rolls when epoch markers follow the last record, as after each restart. The markers move into the new segment, after its repeated
    /// marker. No entry and no position changes.
    /// </summary>
    /// <remarks>
    /// A crash at any point is safe. The new file gets its name when it is complete and durable. From then on the bytes after the records
    /// of the old one are not part of the log (R17), whatever a crash leaves of them.
    /// </remarks>
    private bool TryRollAfterMarkers(Segment previous)
    {
        lock (log.FlushGate)
        {
            if (!previous.TryReserve())
            {
                return false;
            }

            try
            {
                log.RunOrExit("roll after epoch markers", () => log.ReleaseFromJournal(previous));
                Offset next = previous.NextOffset;
                EpochMarker[] markers = [.. log.Epochs.Markers.Where(r => r.Start == next)];
                Segment created = CreateAtomically(next, [log.Epochs.RepeatedMarkerAt(next), .. markers]);
                log.RunOrExit(
                    "roll after epoch markers", () => MoveMarkers(previous, previous.Bytes - markers.Sum(r => r.Length), created));
                return true;
            }
            finally
            {
                previous.EndReserve();
            }
        }
    }

    /// <summary>
    /// Syncs the directory entry of a first segment that no flush has covered yet. Otherwise a power failure could keep only the second
    /// segment; recovery would report the first one as lost (R57).
    /// </summary>
    private void SyncFirstSegmentName()
    {
        try
        {
            log.Env.Disk.SyncDirectory(log.Directory);
        }
        catch (DiskFailedException e)
        {
            throw log.EndProcess("creation of a segment", e);
        }
    }

    private void MoveMarkers(Segment previous, long recordsEnd, Segment created)
    {
        previous.EndAfterRecords(recordsEnd);
        flush.BeginTruncation(); // a pending flush mark still refers to the old end
        checkpoint.OnSegmentsChanged();
        log.Publish(log.Map.Add(created));
        log.PublishAppended(created, created.Base);
        flush.MarkTruncated(log.Bounds.Appended, created.Base, created.Bytes);
        var batch = new StateBatch();
        _ = checkpoint.Add(batch, flush.LastMark);
        log.Env.State.Write(batch, sync: false);
        previous.Close();
        log.Env.Metrics.SegmentsRolled.Add(1);
    }

    /// <summary>Creates a segment with these markers. Its file gets its name only when it is complete and durable.</summary>
    private Segment CreateAtomically(Offset baseOffset, EpochMarker[] markers)
    {
        string path = SegmentName.PathOf(log.Directory, baseOffset, SegmentName.Log);
        string temporary = path + SegmentName.Temporary;
        Segment segment = CreateSegment(temporary, baseOffset, markers);
        try
        {
            segment.File.Sync();
            log.Env.Disk.Rename(temporary, path);
            segment.File.OnRenamed(path);
            log.Env.Disk.SyncDirectory(log.Directory);
            _ = segment.TryClearDirty();
            return segment;
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            log.RunOrExit("removal of a segment after the disk filled up", () =>
            {
                _ = segment.Retire();
                log.Env.Disk.DeleteFile(temporary);
                log.Env.Disk.DeleteFile(path);
            });
            log.Map.Tail!.MarkDirectoryUnsynced(); // the next flush makes that durable before it syncs data
            throw;
        }
        catch (DiskFailedException e)
        {
            throw log.EndProcess("creation of a segment", e);
        }
    }

    /// <summary>Creates a full-length segment file that begins with these markers. Leaves nothing if the disk is full.</summary>
    private Segment CreateSegment(string path, Offset baseOffset, EpochMarker[] markers)
    {
        SegmentFile? file = null;
        try
        {
            file = log.Env.Files.Open(path, DiskAccess.CreateNew);
            file.SetLength(log.SegmentBytesLimit);
            var segment = new Segment(log.Env, log.Directory, baseOffset, file, log.SegmentBytesLimit);
            if (markers.Length > 0)
            {
                var bytes = new byte[markers.Sum(r => r.Length)];
                int at = 0;
                foreach (EpochMarker marker in markers)
                {
                    marker.WriteTo(bytes.AsSpan(at));
                    at += marker.Length;
                }

                file.Write(0, bytes);
                segment.OnAppended(bytes.Length, baseOffset);
            }

            return segment;
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            if (file is not null)
            {
                file.Dispose();
                log.RunOrExit("removal of a segment after the disk filled up", () =>
                {
                    log.Env.Disk.DeleteFile(path);
                    log.Env.Disk.SyncDirectory(log.Directory);
                });
            }

            throw;
        }
        catch (DiskFailedException e)
        {
            throw log.EndProcess("creation of a segment", e);
        }
    }
}
