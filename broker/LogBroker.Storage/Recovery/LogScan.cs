using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Verifies every entry of the segments that recovery does not trust, and truncates the log at the first corrupt one above the checkpoint.
/// Damage below the checkpoint throws, and nothing is changed. A repeated marker is the copy of the last epoch marker that begins a
/// segment.
/// </summary>
internal sealed class LogScan(RecoveringLog log, TailTruncation truncation, LogOpenOptions options)
{
    private const int ProgressBytes = 1024 * 1024;

    private int _firstScanned;
    private long _reportedBytes;

    /// <summary>Bytes of log that were read and checked.</summary>
    public long ScannedBytes { get; private set; }

    /// <summary>True if a batch that was read belongs to a transaction.</summary>
    public bool HasTransactions { get; private set; }

    /// <summary>Verifies all batches from a file on, and continuity across files. A failure above the checkpoint truncates.</summary>
    public void ScanFrom(List<Offset> bases, int first)
    {
        _firstScanned = first;
        for (int i = first; i < bases.Count; i++)
        {
            Segment segment = log.OpenSegment(bases[i]);
            segment.MarkDirectoryUnsynced();
            log.Segments.Add(segment);
            if (i == 0)
            {
                log.End = bases[0];
            }

            if (Scan(segment, bases, i) is { } fault)
            {
                if (IsBelowCheckpoint(segment.Base, fault.Position) || !MayTruncate(isLastSegment: i == bases.Count - 1))
                {
                    throw new LogDamageException(fault);
                }

                truncation.Truncate(segment, fault, bases.GetRange(i + 1, bases.Count - i - 1));
                return;
            }
        }
    }

    private bool MayTruncate(bool isLastSegment) => options.OnCorruptEntry switch
    {
        CorruptEntryPolicy.Report => false,
        CorruptEntryPolicy.TruncateOnlyLastSegment => isLastSegment,
        _ => true,
    };

    /// <summary>Reads all entries of a file. Returns the first fault, or null.</summary>
    private LogDamage? Scan(Segment segment, List<Offset> bases, int at)
    {
        if (segment.Base != log.End)
        {
            return new LogDamage(segment.Path, 0, $"the segment begins at {segment.Base}, expected {log.End}");
        }

        using var scanner = new BatchScanner(segment.File, 0);
        (long End, LogEpochs Epochs) records = (0, log.Epochs); // up to the last record
        ScanStep step;
        string? fault = null;
        while ((step = scanner.MoveNext()) == ScanStep.Batch)
        {
            RecordBatch batch = scanner.Current;
            fault = AddEntry(segment, batch, scanner.Position);
            if (fault is not null)
            {
                break;
            }

            segment.OnRecovered(scanner.NextPosition, log.End, endsWithRecord: !batch.IsEpochMarker);
            if (!batch.IsEpochMarker)
            {
                records = (scanner.NextPosition, log.Epochs);
            }

            CheckAgainstCheckpoint(segment, scanner.NextPosition);
            ReportProgress(segment, scanner.NextPosition, at, bases.Count);
        }

        long end = segment.Bytes;
        ScannedBytes += end;
        if (fault is null && step == ScanStep.Bad)
        {
            fault = scanner.Fault;
        }

        if (fault is null)
        {
            RemoveMerged(bases, at);
            fault = FaultAfter(segment, at + 1 < bases.Count ? bases[at + 1] : null);
        }

        bool hasMore = fault is not null || !segment.EndsWithRecord;
        if (hasMore && at + 1 < bases.Count && log.End == bases[at + 1] && StartsWithMarker(log.End, records.Epochs))
        {
            EndAfterRecords(segment, records.End, records.Epochs);
            fault = null;
        }

        RestoreAppendTimes(segment);
        return fault is null ? null : new LogDamage(segment.Path, end, fault);
    }

    /// <summary>Reports the progress of the scan for each mebibyte; files count as equally long.</summary>
    private void ReportProgress(Segment segment, long position, int at, int count)
    {
        if (ScannedBytes + position >= _reportedBytes + ProgressBytes)
        {
            _reportedBytes = ScannedBytes + position;
            log.Env.Scans.Report(log.Id, (at - _firstScanned + ((double)position / segment.FileBytes)) / (count - _firstScanned));
        }
    }

    /// <summary>
    /// Ends a segment after its last record, where the next file begins. The remaining bytes were moved to the next file or are left from
    /// an interrupted truncation. They are not part of the log, flushed or not.
    /// </summary>
    private void EndAfterRecords(Segment segment, long recordsEnd, LogEpochs epochs)
    {
        log.Epochs = epochs;
        segment.OnRecovered(recordsEnd, log.End, endsWithRecord: true);
        segment.SetFileBytes(recordsEnd);
        segment.File.Sync();
    }

    /// <summary>True for a file that begins with the expected repeated marker. Such a file was complete before it was renamed.</summary>
    private bool StartsWithMarker(Offset baseOffset, LogEpochs before) =>
        log.FindRepeatedMarker(baseOffset) is { } marker && marker.Epoch == before.Last && marker.VoterSets == before.LastVoters;

    /// <summary>
    /// Deletes the files whose offsets lie inside the current segment: compaction merged them into it, and a crash undid their deletion.
    /// That is certain only if the current segment ends exactly where another file begins; otherwise nothing is deleted.
    /// </summary>
    private void RemoveMerged(List<Offset> bases, int at)
    {
        int nextFile = bases.IndexOf(log.End);
        if (nextFile <= at + 1)
        {
            return;
        }

        for (int i = at + 1; i < nextFile; i++)
        {
            log.DeleteFiles(bases[i]);
        }

        log.Env.Disk.SyncDirectory(log.Directory);
        bases.RemoveRange(at + 1, nextFile - at - 1);
    }

    /// <summary>Adds a batch or epoch marker to the recovered log. Returns why it does not fit, or null.</summary>
    private string? AddEntry(Segment segment, RecordBatch batch, long position)
    {
        if (position == 0 && segment.Base > Offset.Zero)
        {
            return AddRepeatedMarker(segment, batch);
        }

        if (batch.BaseOffset != log.End)
        {
            return $"base offset is {batch.BaseOffset}, expected {log.End}";
        }

        if (batch.IsEpochMarker)
        {
            if (batch.LeaderEpoch <= log.Epochs.Last)
            {
                return $"a marker of epoch {batch.LeaderEpoch} after one of epoch {log.Epochs.Last}";
            }

            if (options.EpochMax is { } max && batch.LeaderEpoch > max)
            {
                // No crash leaves this (R2). The state store may be older than an intact log, so it is no torn tail.
                string reason = $"a marker of epoch {batch.LeaderEpoch}, above the stored epoch {max}";
                return options.OnCorruptEntry == CorruptEntryPolicy.Truncate
                    ? reason
                    : throw RecoveringLog.Damaged(segment.Path, position, reason);
            }

            EpochMarker marker = EpochMarker.Of(batch);
            if (log.Epochs.LacksVoters(marker))
            {
                return $"an epoch marker without voter sets after one with {log.Epochs.LastVoters}";
            }

            log.Epochs = log.Epochs.Add(marker);
            return null;
        }

        if (batch.LeaderEpoch != log.Epochs.Last)
        {
            return $"leader epoch is {batch.LeaderEpoch}, expected {log.Epochs.Last}";
        }

        segment.Index.Add(batch, position, log.Config.IndexIntervalBytes);
        log.End = batch.NextOffset;
        HasTransactions |= batch.IsTransactional;
        return null;
    }

    private string? AddRepeatedMarker(Segment segment, RecordBatch batch)
    {
        if (!batch.IsEpochMarker || batch.BaseOffset != segment.Base)
        {
            return "the segment does not begin with a repeated epoch marker";
        }

        EpochMarker marker = EpochMarker.Of(batch);
        if (log.Epochs.Markers.IsEmpty)
        {
            log.Epochs = log.Epochs.Add(marker);
            return null;
        }

        if (marker.Epoch != log.Epochs.Last)
        {
            return $"a repeated marker of epoch {marker.Epoch} after a record of epoch {log.Epochs.Last}";
        }

        return marker.VoterSets == log.Epochs.LastVoters ? null : $"a repeated marker with other voter sets than epoch {marker.Epoch} has";
    }

    /// <summary>Checks what follows the entries of a file: nothing, or, in an earlier file, the beginning of the next one.</summary>
    private string? FaultAfter(Segment segment, Offset? nextBase)
    {
        if (SegmentTail.HasBytes(segment.File, segment.Bytes))
        {
            return "bytes after the last entry";
        }

        if (segment.Bytes == 0 && segment.Base > Offset.Zero)
        {
            return "the segment has no repeated epoch marker";
        }

        if (nextBase is { } expected && log.End != expected)
        {
            return $"the entries end at {log.End}, the next segment begins at {expected}";
        }

        bool mayHoldMore = nextBase is null || segment.Base == log.Checkpoint?.FileBase;
        return mayHoldMore && IsBelowCheckpoint(segment.Base, segment.Bytes)
            ? $"the entries end before the last known flush at byte {log.Checkpoint!.FileBytes} of segment {log.Checkpoint.FileBase}"
            : null;
    }

    private void CheckAgainstCheckpoint(Segment segment, long position)
    {
        if (log.Checkpoint is null || segment.Base != log.Checkpoint.FileBase || position != log.Checkpoint.FileBytes)
        {
            return;
        }

        var reached = new LogPosition(log.Epochs.Last, log.End);
        if (reached != log.Checkpoint.Position)
        {
            throw RecoveringLog.Damaged(segment.Path, position, $"the log is at {reached} where {log.Checkpoint.Position} was flushed");
        }
    }

    private bool IsBelowCheckpoint(Offset fileBase, long position) => log.Checkpoint?.Covers(fileBase, position) == true;

    private void RestoreAppendTimes(Segment segment)
    {
        if (segment.NextOffset == segment.Base)
        {
            return;
        }

        SegmentInfo? stored = log.Checkpoint?.InfoOf(segment.Base);
        segment.Times = stored?.Times ?? SegmentTimes.None;
        if (!segment.Times.IsFinal || stored?.Bytes != segment.Bytes)
        {
            TimeCertainty certainty = options.NowMs >= 0 ? TimeCertainty.Final : TimeCertainty.Unconfirmed;
            segment.Times = segment.Times.AppendedBy(new AppendTime(options.NowMs, certainty));
        }
    }
}
