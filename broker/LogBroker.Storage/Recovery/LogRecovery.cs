using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Recovers the log of one partition after a start: rules R20 and R21 of docs/internals/replication.md.</summary>
/// <remarks>
/// Created and run once by the thread that opens the log. Running it again after a crash at any point gives the same log. Failure
/// policy:
/// <list type="bullet">
/// <item>An inconsistency below the checkpoint is damage: nothing on the disk is changed, and the partition is quarantined.</item>
/// <item>Above the checkpoint the log is truncated at the first corrupt entry. Unless that is a torn tail, the bytes are first saved in
/// <c>.cut</c> files.</item>
/// <item>A failed write or sync ends the process.</item>
/// </list>
/// </remarks>
internal sealed class LogRecovery
{
    private readonly RecoveringLog _log;
    private readonly RecoveredStart _start;
    private readonly TrustedSegments _trusted;
    private readonly TailTruncation _truncation;
    private readonly LogScan _scan;
    private readonly RecoveredTail _tail;
    private readonly LogOpenOptions _options;
    private bool _stateWasLost;

    public LogRecovery(LogEnvironment env, PartitionId id, string directory, TopicConfig config, LogOpenOptions options)
    {
        _log = new RecoveringLog(env, id, directory, config);
        _trusted = new TrustedSegments(_log);
        _truncation = new TailTruncation(_log, options);
        _start = new RecoveredStart(_log, options.RequiresStart);
        _scan = new LogScan(_log, _truncation, options);
        _tail = new RecoveredTail(_log);
        _options = options;
    }

    public LogOpening Run()
    {
        try
        {
            RecoveredLog recovered = Recover();
            var opened = new PartitionLog(_log.Env, _log.Id, _log.Directory, _log.Config, recovered);
            CheckpointNewMarkers(opened);
            return new LogOpening(opened, null, Report());
        }
        catch (LogDamageException e)
        {
            return Quarantined(e.Damage);
        }
        catch (DiskException e) when (e is DiskBusyException or DiskReadException { Errno: LinuxErrno.Emfile or LinuxErrno.Enfile })
        {
            // The listing of a directory reports every failure as one of a read.
            return Closed(new ResourceShortage(e.Path, $"the process is at a limit: {e.Message}"));
        }
        catch (DiskReadException e)
        {
            return Quarantined(new UnreadableFile(e.Path, e));
        }
        catch (DiskFullException e)
        {
            return Closed(new ResourceShortage(e.Path, $"not enough disk space to repair it: {e.Message}"));
        }
        catch (DiskFailedException e)
        {
            _log.Env.Fatal.Fail($"recovery of partition {_log.Id} failed", e);
            throw;
        }
    }

    /// <summary>Scans the log whatever its checkpoint says, and returns the part before the first damage. Truncates nothing.</summary>
    public IntactPrefix FindIntactPrefix()
    {
        Invariant.Require(_options is { OnCorruptEntry: CorruptEntryPolicy.Report, RequiresStart: false });
        try
        {
            List<Offset> baseOffsets = ListBases();
            _start.Find(baseOffsets);
            _scan.ScanFrom(baseOffsets, first: 0);
        }
        catch (LogDamageException)
        {
            // The prefix ends here.
        }
        catch (DiskReadException)
        {
            // The unreadable segment is given up as a whole.
            _log.End = _log.Segments.LastOrDefault()?.Base ?? Offset.Zero;
            _log.Epochs = LogEpochs.Of(_log.Epochs.Markers.Where(marker => marker.Start < _log.End));
        }
        finally
        {
            CloseSegments();
        }

        return _log.Epochs.Markers.IsEmpty || _log.End < _log.Start.Offset
            ? new IntactPrefix(_log.Start.Offset, _log.Start, _log.StartMarker.VoterSets)
            : new IntactPrefix(_log.Start.Offset, new LogPosition(_log.Epochs.Last, _log.End), _log.Epochs.LastVoters);
    }

    private RecoveredLog Recover()
    {
        _log.Checkpoint = RecoveryCheckpoint.Load(_log.Env.State, _log.Id);
        List<Offset> baseOffsets = ListBases();
        FinishReset(baseOffsets);
        _start.Find(baseOffsets);
        _stateWasLost = _log.Checkpoint is null && !_start.IsInStateStore && baseOffsets.Count > 0;
        CheckFlushedSegmentExists(baseOffsets);
        int first = _trusted.Accept(baseOffsets);
        _scan.ScanFrom(baseOffsets, first);
        RemoveAllIfBelowStart();
        _tail.Rewrite();
        _tail.Open(wasTrusted: _trusted.HasTail || _options.IsDirectoryNew);
        LowerCleanedUpto();
        RaiseSupersededUpto();
        return Assemble();
    }

    /// <summary>The replica will acknowledge the recovered epoch markers, so they must lie before a synced checkpoint (R68).</summary>
    private void CheckpointNewMarkers(PartitionLog log)
    {
        LogBounds bounds = log.Bounds;
        if (bounds.Durable.Epoch > (_log.Checkpoint?.Position ?? bounds.Start).Epoch)
        {
            var batch = new StateBatch();
            _ = log.Checkpoint.Add(batch, new FlushMark(bounds.Durable, Truncations: 0, bounds.TailBase, bounds.TailBytes));
            _log.Env.State.Write(batch, sync: true);
        }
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

    private void CloseSegments()
    {
        foreach (Segment segment in _log.Segments)
        {
            segment.CloseNow();
        }
    }

    private LogOpening Quarantined(LogDamage damage)
    {
        _log.Env.Metrics.CorruptBatches.Add(1);
        StorageLog.Quarantined(_log.Env.Log, _log.Id, damage.File, damage.Position, damage.Reason);
        return Closed(damage);
    }

    private LogOpening Closed(CloseReason reason)
    {
        CloseSegments();
        return new LogOpening(null, reason, Report());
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
        RepairedSegment.Complete(_log);
        var baseOffsets = new List<Offset>();
        foreach (DiskEntry entry in _log.Env.Disk.List(_log.Directory))
        {
            if (SegmentName.TryParse(entry.Name, SegmentName.Log) is { } baseOffset)
            {
                baseOffsets.Add(baseOffset);
            }
            else if (entry.Name.EndsWith(SegmentName.Temporary, StringComparison.Ordinal) && OwnFiles.IsOfLog(entry.Name))
            {
                _log.Env.Disk.DeleteFile(_log.Directory + "/" + entry.Name);
            }
        }

        return baseOffsets;
    }

    private void CheckFlushedSegmentExists(List<Offset> baseOffsets)
    {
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
        return new RecoveredLog(new SegmentMap([.. _log.Segments]), _log.Epochs, bounds)
        {
            StartToBackUp = _start.ToBackUp,
            MissingBefore = _start.MissingBefore,
            DeletedBefore = _start.DeletedBefore,
            HasTransactions = _scan.HasTransactions,
        };
    }
}
