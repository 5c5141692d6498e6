using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Keeps a log's <see cref="RecoveryCheckpoint"/> in the state store, writing only what changed. Call while holding
/// <see cref="PublishedLog.FlushGate"/>, unless a member states otherwise.
/// </summary>
internal sealed class LogCheckpoint(PublishedLog log, AppendTimes appendTimes)
{
    private LogEpochs? _storedEpochs;
    private LogPosition _storedMark = log.Bounds.Durable; // an upper bound of the stored checkpoint
    private int _segmentsVersion = 1;
    private int _storedSegmentsVersion;

    /// <summary>True if the stored epoch markers and segments are those of the log.</summary>
    public bool LacksOnlyPosition => log.Epochs == _storedEpochs && Volatile.Read(ref _segmentsVersion) == _storedSegmentsVersion;

    /// <summary>True while the log waits in <see cref="DeferredCheckpoints"/>. Flush thread only; does not need the gate.</summary>
    public bool IsDeferred { get; set; }

    /// <summary>Marks the segment list as changed, so the next flush stores it. Writer only; does not need the gate.</summary>
    public void OnSegmentsChanged() => _segmentsVersion++;

    /// <summary>Adds the checkpoint of a flush, and other state of the log that has changed.</summary>
    /// <returns>True if its epoch markers or segments have changed, which is worth a sync of the state store.</returns>
    public bool Add(StateBatch batch, FlushMark mark)
    {
        if (mark.TailBase == Offset.None)
        {
            return false;
        }

        AddMark(batch, mark);
        int countWithMark = batch.Count;
        _storedMark = mark.Position;
        LogEpochs epochs = log.Epochs.TruncateTo(mark.Position);
        if (epochs != _storedEpochs && _storedEpochs?.Markers.SequenceEqual(epochs.Markers) != true)
        {
            StoredEpochs.Put(batch, log.Id, epochs);
        }

        _storedEpochs = epochs;
        int version = Volatile.Read(ref _segmentsVersion);
        if (version != _storedSegmentsVersion)
        {
            AddSegments(batch, mark);
            _storedSegmentsVersion = version;
        }

        bool hasChanged = batch.Count > countWithMark;
        appendTimes.Store(batch, log.Id, log.Bounds.End, isLast: false);
        return hasChanged;
    }

    /// <summary>Adds only the flushed position. Does not need the gate.</summary>
    public void AddMark(StateBatch batch, FlushMark mark) =>
        RecoveryCheckpoint.StoreMark(batch, log.Id, new RecoveryCheckpoint(mark.Position, mark.TailBase, mark.TailBytes));

    /// <summary>Adds the lengths and times of the segments.</summary>
    public void AddSegments(StateBatch batch, FlushMark mark) =>
        RecoveryCheckpoint.StoreSegments(batch, log.Id, DescribeSegments(mark.TailBase));

    /// <summary>Adds a full checkpoint that omits some segments' lengths, so that recovery accepts their files as they are.</summary>
    public void AddOmittingSegments(HashSet<Offset> omitted, StateBatch batch, FlushMark mark)
    {
        AddMark(batch, mark);
        _storedEpochs = log.Epochs.TruncateTo(mark.Position); // a newer flush may have stored more epoch markers
        StoredEpochs.Put(batch, log.Id, _storedEpochs);
        RecoveryCheckpoint.StoreSegments(batch, log.Id, [.. DescribeSegments(mark.TailBase).Where(f => !omitted.Contains(f.Base))]);
    }

    /// <summary>
    /// Durably stores a lower checkpoint, together with the batch, before a truncation; otherwise recovery would report it as damage. The
    /// stored checkpoint may be above the known durable position if the log's writer has not seen the latest flush yet.
    /// </summary>
    public void StoreBeforeTruncation(StateBatch batch, LogPosition newEnd, LogEpochs epochs, Offset fileBase, long fileBytes)
    {
        bool isAbove = newEnd < log.Bounds.Durable || newEnd < _storedMark;
        if (isAbove)
        {
            RecoveryCheckpoint.StoreMark(batch, log.Id, new RecoveryCheckpoint(newEnd, fileBase, fileBytes));
            StoredEpochs.Put(batch, log.Id, epochs);
            RecoveryCheckpoint.StoreSegments(batch, log.Id, [.. DescribeSegments(fileBase).Where(f => f.Base < fileBase)]);
        }

        if (batch.Count > 0)
        {
            log.Env.State.Write(batch, sync: true);
        }

        if (isAbove)
        {
            _storedMark = newEnd;
            _storedEpochs = epochs;
            _segmentsVersion++;
        }
    }

    /// <summary>Restarts at a log start, after the checkpoint was deleted from the state store.</summary>
    public void Reset(LogPosition start)
    {
        _storedMark = start;
        _storedEpochs = null;
        _segmentsVersion++;
    }

    private List<SegmentInfo> DescribeSegments(Offset lastBase)
    {
        var infos = new List<SegmentInfo>();
        foreach (Segment segment in log.Map.Segments)
        {
            if (segment.Base <= lastBase)
            {
                infos.Add(new SegmentInfo(segment.Base, segment.Bytes, segment.Index.MaxTimestampMs, segment.Times));
            }
        }

        return infos;
    }
}
