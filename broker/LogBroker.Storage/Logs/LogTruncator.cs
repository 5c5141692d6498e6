using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Truncates a log that diverges from the leader's, or resets it: empties it and restarts it at the leader's log start. Waits for a running
/// flush; durable when a call returns. Used only by the log's single writer.
/// </summary>
internal sealed class LogTruncator(
    PublishedLog log,
    LogIndexes indexes,
    LogFlush flush,
    LogCheckpoint checkpoint,
    CompactedPart compacted,
    AppendTimes appendTimes)
{
    private readonly Offset _recoveredEnd = log.Bounds.End;

    public bool Truncate(Epoch epoch, Offset offset)
    {
        log.RequireUsable();
        lock (log.FlushGate)
        {
            LogBounds bounds = log.Bounds;
            LogPosition newEnd;
            Segment target;
            long position;
            try
            {
                newEnd = FindNewEnd(epoch, offset, out target, out position);
                RequireIntact(target, 0, position);
            }
            catch (LogDamageException e)
            {
                _ = log.Quarantine(e.Damage);
                return false;
            }
            catch (DiskReadException e)
            {
                _ = log.Quarantine(new UnreadableFile(e.Path, e));
                return false;
            }

            if (newEnd.Offset < bounds.HighWatermark && log.Config.Durability == TopicDurability.Memory)
            {
                log.Suspend(new AbandonedLog(log.Directory)); // a compacted batch spans the records that other replicas lost
                return false;
            }

            Invariant.RequireAtMost(bounds.HighWatermark, newEnd.Offset);
            Invariant.Require(newEnd < bounds.Appended && newEnd >= bounds.Start);
            bool mayCutServed = MayHaveServed(newEnd.Offset);
            if (mayCutServed && !log.Env.Space.FitsInHeadroom(position))
            {
                log.Suspend(new ResourceShortage(target.Path, $"a truncation needs {position} bytes of free disk space"));
                return false;
            }

            flush.BeginTruncation();
            log.RunOrExit("truncation", () =>
            {
                LogEpochs epochs = log.Epochs.TruncateTo(newEnd);
                var batch = new StateBatch();
                compacted.TruncateTo(newEnd.Offset, batch);
                checkpoint.StoreBeforeTruncation(batch, newEnd, epochs, target.Base, position);
                int kept = log.Map.Segments.IndexOf(target);
                RemoveAfter(kept);
                Segment shortened = TruncateFile(target, position, mayCutServed);
                log.Publish(epochs);
                indexes.Cursors.Clear();
                log.Publish(log.Map.TakeFirst(kept).Add(shortened));
                LogPosition durable = bounds.Durable < newEnd ? bounds.Durable : newEnd;
                if (flush.LastMark.Position > newEnd)
                {
                    flush.MarkTruncated(newEnd, shortened.Base, shortened.Bytes);
                }

                appendTimes.TruncateTo(newEnd.Offset);
                log.Publish(log.Bounds.With(durable: durable, appended: newEnd, tailBase: shortened.Base, tailBytes: shortened.Bytes));
            });
            return true;
        }
    }

    /// <summary>
    /// Empties the log and restarts it at the position of the given epoch marker. If the marker has voter sets, the new start is stored
    /// first, with a flag that marks the old files as obsolete. Otherwise a crash could leave an empty log at the old start with outdated
    /// voters, which could elect a second leader together with other replicas that missed the change.
    /// </summary>
    public void Reset(EpochMarker repeated)
    {
        log.RequireUsable();
        LogPosition start = repeated.Position;
        lock (log.FlushGate)
        {
            LogBounds bounds = log.Bounds;
            Invariant.Require(start > bounds.Appended && start.Offset >= bounds.HighWatermark);
            flush.BeginTruncation();
            log.RunOrExit("reset", () =>
            {
                var batch = new StateBatch();
                RecoveryCheckpoint.Clear(batch, log.Id);
                if (repeated.VoterSets is not null)
                {
                    StoredLogStart.BeginReset(batch, log.Id, repeated);
                }

                log.Env.State.Write(batch, sync: true);
                SegmentMap old = log.Map;
                log.Publish(SegmentMap.Empty);
                indexes.Cursors.Clear();
                for (int i = old.Segments.Length - 1; i >= 0; i--)
                {
                    if (i == 0 && old.Segments.Length > 1)
                    {
                        log.Env.Disk.SyncDirectory(log.Directory); // a later file that alone survived would look like damage
                    }

                    log.Delete(old.Segments[i]);
                }

                log.Env.Disk.SyncDirectory(log.Directory);
                batch.Clear();
                StoredLogStart.Put(batch, log.Id, repeated);
                StoredLogStart.EndReset(batch, log.Id);
                log.Env.State.Write(batch, sync: true);
                log.Publish(LogEpochs.Of([repeated]));
                log.Publish(new LogBounds(start, start.Offset, start, start, Offset.None, 0));
                flush.MarkTruncated(start, Offset.None, 0);
                checkpoint.Reset(start);
                compacted.Reset();
                appendTimes.TruncateTo(Offset.Zero);
            });
        }
    }

    /// <summary>
    /// True if consumers may have got records from an offset on, although it is not below the high watermark. Only durability=memory loses
    /// committed records, and the log is then reopened without its high watermark. A socket keeps its pages even after the process ends.
    /// </summary>
    private bool MayHaveServed(Offset from) => log.Config.Durability == TopicDurability.Memory && from < _recoveredEnd;

    /// <summary>
    /// Returns the position after the remaining entries, and the byte at which to truncate. Damage in a header must not move that, and no
    /// checksum covers its offset or epoch.
    /// </summary>
    private LogPosition FindNewEnd(Epoch epoch, Offset offset, out Segment target, out long position)
    {
        Offset end = Offset.Min(offset, log.Bounds.End);
        foreach (EpochMarker marker in log.Epochs.Markers)
        {
            if (marker.Epoch > epoch)
            {
                end = Offset.Min(end, marker.Start);
                break;
            }
        }

        int at = log.Map.IndexOf(end);
        Invariant.Require(at >= 0);
        target = log.Map.Segments[at];
        Offset next = target.Base;
        Epoch last = target.Base > Offset.Zero ? log.Epochs.At(target.Base - 1) : Epoch.None;
        position = 0;
        var reader = new SegmentReader(indexes, target);
        var window = new SegmentWindow(target);
        try
        {
            while (position < target.Bytes)
            {
                RecordBatch batch = reader.Header(ref window, position);
                if (batch.BaseOffset != next)
                {
                    string reason = $"base offset is {batch.BaseOffset}, expected {next}";
                    throw new LogDamageException(new LogDamage(target.Path, position, reason));
                }

                bool isRepeatedMarker = position == 0 && target.Base > Offset.Zero;
                if (!isRepeatedMarker && (batch.IsEpochMarker ? batch.LeaderEpoch > epoch : batch.NextOffset > end))
                {
                    if (next < end)
                    {
                        RequireIntact(target, position, position + batch.TotalBytes); // it may only seem to span the end
                    }

                    break;
                }

                last = batch.LeaderEpoch;
                next = Offset.Max(next, batch.NextOffset);
                position += batch.TotalBytes;
            }
        }
        finally
        {
            window.Dispose();
        }

        Epoch expected = log.Epochs.Markers.LastOrDefault(marker => marker.Epoch <= epoch && marker.Start <= next).Epoch;
        return last == expected
            ? new LogPosition(last, next)
            : throw new LogDamageException(new LogDamage(target.Path, position, $"the epoch here is {last}, expected {expected}"));
    }

    /// <summary>Durably deletes all segments after the one at this index, newest first.</summary>
    private void RemoveAfter(int kept)
    {
        SegmentMap map = log.Map;
        if (kept == map.Segments.Length - 1)
        {
            return;
        }

        for (int i = map.Segments.Length - 1; i > kept; i--)
        {
            log.Delete(map.Segments[i]);
        }

        log.Env.Disk.SyncDirectory(log.Directory);
    }

    /// <summary>
    /// Truncates the file at a byte. If a slice or a socket may still refer to later bytes, the kept part is copied to a new file that
    /// replaces it.
    /// </summary>
    private Segment TruncateFile(Segment old, long position, bool mayCutServed)
    {
        log.ReleaseFromJournal(old);
        string path = old.Path;
        bool isHeld = old.TryHold();
        Invariant.Require(isHeld);
        bool hasNoReaders = !old.Retire() && old.HasSingleHolder;
        SegmentFile file;
        if (hasNoReaders && !mayCutServed)
        {
            file = log.Env.Files.Open(path, DiskAccess.ReadWrite);
            log.Env.Space.RetryWhileFull(() => file.SetLength(position));
            file.Sync();
        }
        else
        {
            SegmentFile? copy = null;
            log.Env.Space.RetryWhileFull(() => copy = SegmentPrefix.Replace(old, log.Directory, position));
            file = copy!;
            log.Env.DeletedSegments.Add(old);
        }

        old.Release();
        old.Index.DeleteFiles(log.Env.Disk);
        var segment = new Segment(log.Env, log.Directory, old.Base, file, position) { Times = old.Times };
        Reindex(segment, position);
        if (segment.NextOffset == segment.Base)
        {
            segment.Times = SegmentTimes.None;
        }

        log.Env.Space.RetryWhileFull(() => segment.SetFileBytes(Math.Max(position, log.SegmentBytesLimit)));
        return segment;
    }

    /// <summary>Checks a part of a segment for damage, before anything is changed.</summary>
    private static void RequireIntact(Segment segment, long from, long to)
    {
        using var scanner = new BatchScanner(segment.File, from);
        while (scanner.NextPosition < to)
        {
            if (scanner.MoveNext() != ScanStep.Batch)
            {
                throw new LogDamageException(new LogDamage(segment.Path, scanner.Position, scanner.Fault));
            }
        }
    }

    private void Reindex(Segment segment, long bytes)
    {
        using var scanner = new BatchScanner(segment.File, 0);
        while (scanner.NextPosition < bytes)
        {
            Invariant.Require(scanner.MoveNext() == ScanStep.Batch);
            RecordBatch batch = scanner.Current;
            if (!batch.IsEpochMarker)
            {
                segment.Index.Add(batch, scanner.Position, log.Config.IndexIntervalBytes);
            }

            segment.OnRecovered(scanner.NextPosition, batch.NextOffset, !batch.IsEpochMarker);
        }
    }
}
