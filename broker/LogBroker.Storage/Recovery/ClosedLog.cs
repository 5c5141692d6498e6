using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The part of a log before its first damage.</summary>
/// <param name="Start">Its first offset.</param>
/// <param name="End">The position after its last entry.</param>
/// <param name="VoterSets">The voter sets of its last epoch marker, if that has any.</param>
public sealed record IntactPrefix(Offset Start, LogPosition End, VoterSets? VoterSets);

/// <summary>
/// Examines and repairs the files of a log that is not open. The caller decides whether records may go (R21 and R57 in
/// docs/internals/replication.md), and first takes the voting rights of a replica whose log gets shorter. Every change is durable when it
/// returns, and safe to repeat after a crash. Throws the disk's failures. One thread at a time.
/// </summary>
public sealed class ClosedLog(LogEnvironment env, PartitionId id, string directory, TopicConfig config, long nowMs)
{
    private readonly RecoveringLog _files = new(env, id, directory, config);

    public string Directory => directory;

    /// <summary>The options for an only copy, whatever the stored epoch.</summary>
    public LogOpenOptions Options { get; } = new(nowMs);

    public LogOpening Open(LogOpenOptions options) => PartitionLog.Open(env, id, directory, config, options);

    /// <summary>Reads the whole log, and returns what <see cref="KeepIntactPrefix"/> would leave of it.</summary>
    public IntactPrefix FindIntactPrefix() =>
        new LogRecovery(env, id, directory, config, Options with { OnCorruptEntry = CorruptEntryPolicy.Report }).FindIntactPrefix();

    /// <summary>
    /// Begins to write the segment with this damage again. Null if the checkpoint does not describe that part of the log, as after a lost
    /// state store.
    /// </summary>
    /// <param name="damage">The damage that has closed the log.</param>
    /// <param name="epochMax">See <see cref="LogOpenOptions.EpochMax"/>.</param>
    /// <param name="truncateAt">The offset of an uncommitted batch in that segment, before which the log is to end; or null.</param>
    public SegmentRepair? BeginRepair(LogDamage damage, Epoch? epochMax, Offset? truncateAt = null)
    {
        RepairedSegment.Complete(_files);
        return SegmentRepair.Begin(_files, damage, epochMax, truncateAt);
    }

    /// <summary>Null if the log has lost its end, or the state store does not describe it. An open log is only read.</summary>
    public DamagedLog? AsDamagedLog()
    {
        RepairedSegment.Complete(_files);
        return DamagedLog.Of(_files);
    }

    /// <summary>True if the damaged segment has been deleted since, as retention may do while a reader finds the damage.</summary>
    public bool HasDeleted(LogDamage damage) =>
        ListBases() is [var first, ..] && SegmentOf(damage) < first && first <= StoredLogStart.Load(env.State, id)?.Start;

    /// <summary>The epoch markers before the checkpoint; none without a checkpoint. Only reads.</summary>
    public LogEpochs LoadEpochs() => RecoveryCheckpoint.Load(env.State, id)?.Epochs ?? LogEpochs.None;

    /// <summary>As <see cref="PartitionLog.AsCopySource"/>, for the part before the checkpoint. Only reads, on any thread.</summary>
    public ICopySource AsCopySource()
    {
        RecoveryCheckpoint? checkpoint = RecoveryCheckpoint.Load(env.State, id);
        Offset end = checkpoint?.Position.Offset ?? Offset.Zero;
        return new CopySource(env, id, directory, checkpoint?.Epochs ?? LogEpochs.None, end, segments: null);
    }

    /// <summary>As much of another replica's log start as this log is known to have the same records for (R26). Only reads.</summary>
    /// <param name="theirs">That start.</param>
    /// <param name="highWatermark">The stored high watermark of this replica.</param>
    public Offset AdoptableStart(LogPosition theirs, Offset highWatermark)
    {
        if (RecoveryCheckpoint.Load(env.State, id) is not { } checkpoint)
        {
            return Offset.Zero;
        }

        Offset end = checkpoint.Position.Offset;
        Offset committed = Offset.Max(checkpoint.Epochs.EndOf(theirs.Epoch, end) ?? Offset.Zero, Offset.Min(highWatermark, end));
        return Offset.Min(theirs.Offset, committed);
    }

    /// <summary>Stores an <see cref="AdoptableStart"/>, together with further changes of the state store.</summary>
    public void AdoptStart(Offset start, StateBatch batch)
    {
        StoredLogStart.Put(batch, id, LoadEpochs().RepeatedMarkerAt(start));
        env.StoreState(batch, "log start of a damaged partition");
    }

    /// <summary>The log start that the topic's retention calls for, at most a limit, by what the checkpoint knows. Only reads.</summary>
    public Offset RetentionStart(long deletionClockMs, Offset limit)
    {
        if (!config.HasDeletePolicy || RecoveryCheckpoint.Load(env.State, id) is not { } checkpoint)
        {
            return Offset.Zero;
        }

        Dictionary<Offset, SegmentInfo> known = checkpoint.Segments.ToDictionary(info => info.Base);
        SegmentInfo[] segments =
            [.. ListBases().Select(first => known.GetValueOrDefault(first, new SegmentInfo(first, 0, -1, SegmentTimes.None)))];
        var retention = new RetentionRule(config.RetentionMs, config.RetentionBytes, deletionClockMs);
        return retention.StartOf(segments, segments.Sum(info => info.Bytes), Offset.Min(limit, checkpoint.FileBase));
    }

    /// <summary>The offset up to which the log was flushed, or 0. Only reads.</summary>
    public Offset LoadCheckpoint() => RecoveryCheckpoint.Load(env.State, id)?.Position.Offset ?? Offset.Zero;

    /// <summary>The stored log start. Only reads.</summary>
    public Offset LoadStart() => StoredLogStart.Load(env.State, id)?.Start ?? Offset.Zero;

    /// <summary>Deletes the segments that end before the stored log start, as the next opening would.</summary>
    public void DeleteSegmentsBeforeStart()
    {
        RepairedSegment.Complete(_files);
        List<Offset> baseOffsets = [.. ListBases()];
        if (baseOffsets is [var first, ..] && first < LoadStart())
        {
            new RecoveredStart(new RecoveringLog(env, id, directory, config), requiresStart: true).Find(baseOffsets);
        }
    }

    /// <summary>
    /// True if another replica's log start is in a later epoch than every marker that this replica has acknowledged (R26). Each of its
    /// records is then deleted there, or was never committed. Only reads.
    /// </summary>
    /// <param name="theirs">The epoch marker that is repeated before its first batch.</param>
    /// <param name="highWatermark">The stored high watermark of this replica.</param>
    public bool EndsBefore(EpochMarker theirs, Offset highWatermark) =>
        RecoveryCheckpoint.Load(env.State, id)?.Position.Epoch < theirs.Epoch && theirs.Start >= highWatermark;

    /// <summary>Empties the log at its next opening, and restarts it at a start that it <see cref="EndsBefore"/>.</summary>
    public void ResetTo(EpochMarker theirs, StateBatch batch)
    {
        RecoveryCheckpoint.Clear(batch, id);
        StoredLogStart.BeginReset(batch, id, theirs);
        env.StoreState(batch, "reset of a damaged partition");
    }

    /// <summary>Reads the last segment; null if that fails.</summary>
    public LogTail? TryReadTail()
    {
        try
        {
            return LogTail.Read(env.Disk, directory);
        }
        catch (DiskException)
        {
            return null;
        }
    }

    /// <summary>False while reading a file, or the log's directory, fails. A missing file is left to recovery.</summary>
    public bool CanRead(string path)
    {
        try
        {
            if (path == directory)
            {
                _ = ListBases();
                return true;
            }

            if (!env.Disk.FileExists(path))
            {
                return true;
            }

            using IDiskFile file = env.Disk.Open(path, DiskAccess.ReadWrite);
            var buffer = new byte[SegmentWindow.BytesMax];
            long at = 0;
            while (file.Read(at, buffer) == buffer.Length)
            {
                at += buffer.Length;
            }

            return true;
        }
        catch (DiskException)
        {
            return false;
        }
    }

    /// <summary>
    /// The start that a trim or retention has stored; missing segments do not count (R57). Only reads, so the log may be open.
    /// </summary>
    public Offset LoadDeletedBefore()
    {
        Offset start = Offset.Max(LoadStart(), LoadStartFile());
        bool passesMissing = start > Offset.Zero && start == StoredLogStart.LoadMissingBefore(env.State, id);
        return passesMissing ? StoredLogStart.LoadDeletedBefore(env.State, id) : start;
    }

    /// <summary>Stores the beginning of the first segment as the log start. Returns false if that is damaged.</summary>
    public bool TryStartAt(Offset firstSegment)
    {
        if (ReadRepeatedMarker() is not { } start)
        {
            return false;
        }

        var batch = new StateBatch();
        StoredLogStart.PutAfterMissing(batch, id, start, LoadDeletedBefore());
        env.State.Write(batch, sync: true);
        return true;

        EpochMarker? ReadRepeatedMarker()
        {
            try
            {
                return _files.FindRepeatedMarker(firstSegment);
            }
            catch (DiskReadException)
            {
                return null; // a repair can still take the start from another replica, and then replace this segment
            }
        }
    }

    /// <summary>Opens the intact prefix, and keeps the records after it in <c>.cut</c> files.</summary>
    public LogOpening KeepIntactPrefix()
    {
        ForgetCheckpoint();
        while (true)
        {
            LogOpening opening = Open(Options with { IsDamageKnown = true });
            if (opening.CloseReason is not LogDamage damage || SegmentOf(damage) is not { } damaged || !TrySetAsideFrom(damaged))
            {
                return opening;
            }
        }
    }

    /// <summary>Deletes everything from the first damage on, to be fetched again; all if the first segments are missing.</summary>
    /// <param name="epochMax">See <see cref="LogOpenOptions.EpochMax"/>.</param>
    public void DeleteFromDamage(Epoch? epochMax)
    {
        ForgetCheckpoint();
        LogOpening opening = Open(Options with
        {
            EpochMax = epochMax,
            RequiresStart = true,
            IsDamageKnown = true,
            OnCorruptEntry = CorruptEntryPolicy.Truncate,
        });
        if (opening.Log is { } log)
        {
            log.Close();
        }
        else if (opening.CloseReason is UnreadableFile file && SegmentOf(file) is { } unreadable && unreadable > ListBases().Min())
        {
            foreach (Offset baseOffset in ListBases().Where(baseOffset => baseOffset >= unreadable).Reverse())
            {
                _files.DeleteFiles(baseOffset);
            }

            env.Disk.SyncDirectory(directory);
        }
        else if (opening.CloseReason is LogDamage)
        {
            Delete();
        }
    }

    /// <summary>As <see cref="Delete"/>, but keeps the segments as <c>.cut</c> files.</summary>
    public void SetAside()
    {
        _ = TrySetAsideFrom(Offset.Zero);
        Delete();
    }

    /// <summary>Deletes the files and the state of the log, except saved cuts. The log that opens next is empty and begins at 0.</summary>
    public void Delete()
    {
        ForgetCheckpoint();
        string[] names =
        [
            .. env.Disk.List(directory).Select(entry => entry.Name)
                .Where(name => OwnFiles.IsOfLog(name) && !name.EndsWith(SegmentName.Cut, StringComparison.Ordinal)),
        ];
        string? first = Array.Find(names, name => SegmentName.TryParse(name, SegmentName.Log) is not null);
        foreach (string name in names.Where(name => name != first).Reverse())
        {
            env.Disk.DeleteFile(directory + "/" + name);
        }

        env.Disk.SyncDirectory(directory);
        if (first is not null)
        {
            // Deleted last, so that a power failure leaves no log whose first segment seems to be lost.
            env.Disk.DeleteFile(directory + "/" + first);
            env.Disk.SyncDirectory(directory);
        }

        var batch = new StateBatch();
        batch.Delete(StateKey.Of(id, StateKind.LogStart));
        batch.Delete(StateKey.Of(id, StateKind.SupersededUpto));
        batch.Delete(StateKey.Of(id, StateKind.ProducerSnapshot));
        batch.Delete(StateKey.Of(id, StateKind.HighWatermark));
        env.State.Write(batch, sync: true);
    }

    private static Offset? SegmentOf(LogDamage damage) => SegmentName.TryParse(Path.GetFileName(damage.File), SegmentName.Log);

    private Offset LoadStartFile()
    {
        try
        {
            return LogStartFile.Load(env.Disk, directory)?.Start ?? Offset.Zero;
        }
        catch (DiskReadException)
        {
            return Offset.Zero; // the state store has the primary copy
        }
    }

    /// <summary>Makes the next <see cref="Open"/> scan the log and accept a shorter one.</summary>
    private void ForgetCheckpoint()
    {
        var batch = new StateBatch();
        RecoveryCheckpoint.Clear(batch, id);
        env.State.Write(batch, sync: true);
    }

    /// <summary>Returns false if no segment begins at or after the offset.</summary>
    private bool TrySetAsideFrom(Offset from)
    {
        Offset[] baseOffsets = [.. ListBases().Where(baseOffset => baseOffset >= from).Reverse()];
        foreach (Offset baseOffset in baseOffsets)
        {
            StorageLog.SegmentKept(env.Log, id, _files.RenameToCut(baseOffset));
            _files.DeleteFiles(baseOffset);
        }

        env.Disk.SyncDirectory(directory);
        return baseOffsets.Length > 0;
    }

    private Offset[] ListBases() => SegmentName.ListBases(env.Disk, directory);
}
