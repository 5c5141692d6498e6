using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Recovers the log of one partition after a start: rules R20 and R21 of docs/internals/replication.md.</summary>
/// <remarks>
/// Created and run once by the thread that opens the log. Running it again after a crash at any point gives the same log. Failure
/// policy:
/// <list type="bullet">
/// <item>An inconsistency below the checkpoint is damage: nothing on the disk is changed, and the partition is quarantined.</item>
/// <item>Above the checkpoint the log is truncated at the first corrupt entry. If a valid batch follows it, the bytes are first saved in
/// <c>.cut</c> files.</item>
/// <item>A failed write or sync ends the process.</item>
/// </list>
/// </remarks>
internal sealed class LogRecovery
{
    private readonly RecoveringLog _log;
    private readonly TrustedSegments _trusted;
    private readonly TailTruncation _truncation;
    private readonly LogScan _scan;
    private readonly RecoveredTail _tail;
    private readonly bool _isDirectoryNew;
    private bool _stateWasLost;

    public LogRecovery(LogEnvironment env, PartitionId id, string directory, TopicConfig config, LogOpenOptions options)
    {
        _log = new RecoveringLog(env, id, directory, config);
        _trusted = new TrustedSegments(_log);
        _truncation = new TailTruncation(_log);
        _scan = new LogScan(_log, _truncation, options);
        _tail = new RecoveredTail(_log);
        _isDirectoryNew = options.IsDirectoryNew;
    }

    public LogOpening Run()
    {
        try
        {
            RecoveredLog recovered = Recover();
            var opened = new PartitionLog(_log.Env, _log.Id, _log.Directory, _log.Config, recovered);
            return new LogOpening(opened, null, Report());
        }
        catch (LogDamageException e)
        {
            return Quarantined(e.Damage);
        }
        catch (DiskReadException e)
        {
            return Quarantined(new LogDamage(e.Path, 0, e.Message));
        }
        catch (DiskFullException e)
        {
            return Quarantined(new LogDamage(e.Path, 0, $"not enough disk space to repair it: {e.Message}") { IsTransient = true });
        }
        catch (DiskBusyException e)
        {
            return Quarantined(new LogDamage(e.Path, 0, $"the process is at a limit: {e.Message}") { IsTransient = true });
        }
        catch (DiskFailedException e)
        {
            _log.Env.Fatal.Fail($"recovery of partition {_log.Id} failed", e);
            throw;
        }
    }

    /// <summary>Removes the files and the state of the log, except saved cuts. The log that opens next is empty and begins at 0.</summary>
    public static void RemoveAll(LogEnvironment env, PartitionId id, string directory)
    {
        var batch = new StateBatch();
        RecoveryCheckpoint.Clear(batch, id);
        batch.Delete(StateKey.Of(id, StateKind.LogStart));
        batch.Delete(StateKey.Of(id, StateKind.SupersededUpto));
        batch.Delete(StateKey.Of(id, StateKind.ProducerSnapshot));
        batch.Delete(StateKey.Of(id, StateKind.HighWatermark));
        string[] names =
        [
            .. env.Disk.List(directory).Where(e => !e.IsDirectory).Select(e => e.Name)
                .Where(name => !VolumeEntry.IsKnown(name) && !name.EndsWith(SegmentName.Cut, StringComparison.Ordinal)),
        ];
        string? first = Array.Find(names, name => SegmentName.TryParse(name, SegmentName.Log) is not null);
        foreach (string name in names.Where(n => n != first).Reverse())
        {
            env.Disk.DeleteFile(directory + "/" + name);
        }

        env.Disk.SyncDirectory(directory);
        if (first is not null)
        {
            // Deleted last: if only a later segment survived a power failure, it would be taken for the log start.
            env.Disk.DeleteFile(directory + "/" + first);
            env.Disk.SyncDirectory(directory);
        }

        env.State.Write(batch, sync: true);
    }

    private RecoveredLog Recover()
    {
        _log.Checkpoint = RecoveryCheckpoint.Load(_log.Env.State, _log.Id);
        EpochRow? storedStart = StoredLogStart.Load(_log.Env.State, _log.Id);
        List<Offset> baseOffsets = ListBases();
        FinishReset(baseOffsets);
        _stateWasLost = _log.Checkpoint is null && storedStart is null && baseOffsets.Count > 0;
        _log.StartMarker = FindStart(storedStart, baseOffsets);
        _log.End = _log.Start.Offset;
        RemoveBelowStart(baseOffsets);
        CheckRequiredSegmentsExist(baseOffsets);
        int first = _trusted.Accept(baseOffsets);
        _scan.ScanFrom(baseOffsets, first);
        RemoveAllIfBelowStart();
        _tail.Rewrite();
        _tail.Open(wasTrusted: _trusted.HasTail || _isDirectoryNew);
        LowerCleanedUpto();
        RaiseSupersededUpto();
        return Assemble();
    }

    /// <summary>Completes a reset (emptying the log to restart at the leader's log start) that a crash interrupted.</summary>
    private void FinishReset(List<Offset> baseOffsets)
    {
        if (!StoredLogStart.IsResetBegun(_log.Env.State, _log.Id))
        {
            return;
        }

        for (int i = baseOffsets.Count - 1; i >= 0; i--)
        {
            _log.DeleteFiles(baseOffsets[i]);
        }

        baseOffsets.Clear();
        _log.Env.Disk.SyncDirectory(_log.Directory);
        var batch = new StateBatch();
        StoredLogStart.EndReset(batch, _log.Id);
        _log.Env.State.Write(batch, sync: true);
    }

    /// <summary>
    /// The greater of the two stored log starts. Without the state store, the first segment's base offset may be greater still, because a
    /// log start at a segment boundary is not written to <see cref="LogStartFile"/>.
    /// </summary>
    private EpochRow FindStart(EpochRow? stored, List<Offset> baseOffsets)
    {
        EpochRow? backup = LogStartFile.Load(_log.Env.Disk, _log.Directory);
        if (stored is { } known)
        {
            return backup is { } later && later.Position > known.Position ? later : known;
        }

        EpochRow start = backup ?? default;
        return baseOffsets.Count > 0 && baseOffsets[0] > start.Start ? _log.RepeatedMarkerOf(baseOffsets[0]) : start;
    }

    /// <summary>After a lost state store, assumes that compaction may have removed superseded records up to the log end.</summary>
    private void RaiseSupersededUpto()
    {
        if (_stateWasLost && _log.Config.IsCompacted)
        {
            var batch = new StateBatch();
            RecoveryCheckpoint.StoreSupersededUpto(batch, _log.Id, _log.End);
            _log.Env.State.Write(batch, sync: true);
        }
    }

    /// <summary>Lowers the compacted offset when the end of the log was lost, because later appends are not compacted.</summary>
    private void LowerCleanedUpto()
    {
        if (RecoveryCheckpoint.LoadCleanedUpto(_log.Env.State, _log.Id) > _log.End)
        {
            var batch = new StateBatch();
            RecoveryCheckpoint.StoreCleanedUpto(batch, _log.Id, _log.End);
            _log.Env.State.Write(batch, sync: true);
        }
    }

    /// <summary>Removes all files when none has an entry at or after the log start (R20, step 3).</summary>
    private void RemoveAllIfBelowStart()
    {
        if (_log.Segments.Count > 0 && _log.End >= _log.Start.Offset)
        {
            return;
        }

        for (int i = _log.Segments.Count - 1; i >= 0; i--)
        {
            Segment segment = _log.Segments[i];
            _ = segment.Retire();
            _log.DeleteFiles(segment.Base);
        }

        if (_log.Segments.Count > 0)
        {
            _log.Env.Disk.SyncDirectory(_log.Directory);
        }

        _log.Segments.Clear();
        _log.Epochs = LogEpochs.None;
        _log.End = _log.Start.Offset;
    }

    private LogOpening Quarantined(LogDamage damage)
    {
        foreach (Segment segment in _log.Segments)
        {
            _ = segment.Retire();
        }

        _log.Env.Metrics.CorruptBatches.Add(1);
        StorageLog.Quarantined(_log.Env.Log, _log.Id, damage.File, damage.Position, damage.Reason);
        return new LogOpening(null, damage, Report());
    }

    private RecoveryReport Report() => new()
    {
        ScannedBytes = _scan.ScannedBytes,
        RewrittenBytes = _tail.RewrittenBytes,
        Truncation = _truncation.Fault,
        CutFiles = _truncation.Files,
        StateWasLost = _stateWasLost,
    };

    private List<Offset> ListBases()
    {
        var baseOffsets = new List<Offset>();
        foreach (DiskEntry entry in _log.Env.Disk.List(_log.Directory))
        {
            if (SegmentName.TryParse(entry.Name, SegmentName.Log) is { } baseOffset)
            {
                baseOffsets.Add(baseOffset);
            }
            else if (entry.Name.EndsWith(SegmentName.Temporary, StringComparison.Ordinal))
            {
                _log.Env.Disk.DeleteFile(_log.Directory + "/" + entry.Name);
            }
        }

        return baseOffsets;
    }

    private void RemoveBelowStart(List<Offset> baseOffsets)
    {
        int below = 0;
        while (below + 1 < baseOffsets.Count && baseOffsets[below + 1] <= _log.Start.Offset)
        {
            _log.DeleteFiles(baseOffsets[below]);
            below++;
        }

        if (below > 0)
        {
            _log.Env.Disk.SyncDirectory(_log.Directory);
            baseOffsets.RemoveRange(0, below);
        }
    }

    private void CheckRequiredSegmentsExist(List<Offset> baseOffsets)
    {
        if (baseOffsets.Count > 0 && baseOffsets[0] > _log.Start.Offset)
        {
            throw RecoveringLog.Damaged(_log.Directory, 0, $"the segment that holds the log start {_log.Start.Offset} is missing");
        }

        if (_log.Checkpoint is null)
        {
            return;
        }

        if (baseOffsets.Count > 0 && _log.Checkpoint.FileBase < baseOffsets[0])
        {
            _log.Checkpoint = null;
            return;
        }

        if (baseOffsets.Contains(_log.Checkpoint.FileBase))
        {
            return;
        }

        if (_log.Checkpoint.Position > _log.Start)
        {
            throw RecoveringLog.Damaged(_log.PathOf(_log.Checkpoint.FileBase), 0, "the segment of the last known flush is missing");
        }

        _log.Checkpoint = null;
    }

    private RecoveredLog Assemble()
    {
        if (_log.Segments.Count == 0 && _log.Start.Offset > Offset.Zero)
        {
            _log.Epochs = LogEpochs.Of([_log.StartMarker]);
        }

        if (_stateWasLost)
        {
            StorageLog.StateRebuilt(_log.Env.Log, _log.Id, _log.Start, new LogPosition(_log.Epochs.Last, _log.End));
        }

        var appended = new LogPosition(_log.Epochs.Last, _log.End);
        Segment? tail = _log.Segments.Count > 0 ? _log.Segments[^1] : null;
        var bounds = new LogBounds(_log.Start, _log.Start.Offset, appended, appended, tail?.Base ?? Offset.None, tail?.Bytes ?? 0);
        return new RecoveredLog(new SegmentMap([.. _log.Segments]), _log.Epochs, bounds);
    }
}
