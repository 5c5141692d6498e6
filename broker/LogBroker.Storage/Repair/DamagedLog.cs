using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>How far a damaged log reaches.</summary>
/// <param name="Position">The position after its last entry.</param>
/// <param name="VoterSets">The voter sets of its last epoch marker, if that has any.</param>
/// <param name="IsWhole">False if damage ends it there.</param>
public sealed record DamagedLogEnd(LogPosition Position, VoterSets? VoterSets, bool IsWhole);

/// <summary>
/// Reads a log around its damage, and empties the batches that an operator has given up (R70 in docs/internals/replication.md). What it
/// reads is certain only while the log is closed. Throws the disk's failures. One thread at a time.
/// </summary>
public sealed class DamagedLog
{
    private readonly RecoveringLog _log;
    private readonly RecoveryCheckpoint _checkpoint;
    private readonly Offset[] _bases;

    private DamagedLog(RecoveringLog log, RecoveryCheckpoint checkpoint, Offset[] bases, Offset start)
    {
        _log = log;
        _checkpoint = checkpoint;
        _bases = bases;
        Start = Offset.Max(start, bases[0]);
    }

    public Offset Start { get; }

    /// <summary>Only batches before this position can be emptied.</summary>
    public LogPosition Checkpoint => _checkpoint.Position;

    /// <summary>Its segments up to the checkpoint, oldest first. The caller advances each at least once.</summary>
    public IEnumerable<SegmentReading> ReadSegments(Action<RecordBatch> onBatch) => _bases.Zip(
        _bases.Skip(1).Append(Checkpoint.Offset), (first, end) => new SegmentReading(_log, _checkpoint, first, Start, end, onBatch));

    /// <summary>Passes on the batches after the checkpoint, up to the first damage.</summary>
    public DamagedLogEnd ReadTail(Action<RecordBatch> onBatch)
    {
        LogEpochs epochs = _checkpoint.Epochs;
        Offset end = Checkpoint.Offset;
        bool isWhole = SegmentName.ListBases(_log.Env.Disk, _log.Directory)
            .Where(baseOffset => baseOffset >= _checkpoint.FileBase)
            .All(baseOffset => TryReadTail(baseOffset, ref epochs, ref end, onBatch));
        return new DamagedLogEnd(new LogPosition(epochs.Last, end), epochs.LastVoters, isWhole);
    }

    /// <summary>Where the log ends if all damage before an offset is emptied.</summary>
    public DamagedLogEnd FindEnd(Offset committed)
    {
        foreach (SegmentReading segment in ReadSegments(static _ => { }).Where(segment => segment.End > committed))
        {
            while (!segment.IsComplete)
            {
                _ = segment.Advance();
                if (segment.Wanted is { } damaged && segment.Skip(nextCopy: null).Until > committed.Value)
                {
                    return new DamagedLogEnd(damaged, _checkpoint.Epochs.TruncateTo(damaged).LastVoters, IsWhole: false);
                }
            }
        }

        return ReadTail(static _ => { });
    }

    /// <summary>
    /// Begins the repairs of the closed log's segments that hold these offsets, oldest first. The caller ends each before it takes the
    /// next. An empty range stands for its first offset.
    /// </summary>
    public IEnumerable<SegmentRepair> BeginRepairs(IEnumerable<OffsetGap> ranges)
    {
        Offset done = Offset.None;
        foreach (OffsetGap range in ranges.OrderBy(range => range.From))
        {
            Offset next = Offset.Max(done, _bases.LastOrDefault(baseOffset => baseOffset.Value <= range.From, _bases[0]));
            for (; next.Value <= Math.Max(range.From, range.Until - 1) && next <= _checkpoint.FileBase; next = done)
            {
                string path = _log.PathOf(next);
                SegmentRepair repair = SegmentRepair.Begin(_log, new LogDamage(path, 0, "it is recovered"), Checkpoint.Epoch, null)
                    ?? throw new DiskReadException("repair", path, 0, "the state store does not describe this segment");
                done = Offset.Max(repair.End, next + 1);
                yield return repair;
            }
        }
    }

    /// <summary>
    /// Writes segments of the closed log again, oldest first, with empty batches in place of the lost ones. So a transaction's batches go
    /// before the damage after them does. Each segment is durable before the next begins, and one that loses records stays as a
    /// <c>.cut</c> file. Safe to repeat.
    /// </summary>
    /// <param name="lost">The plan.</param>
    /// <param name="end">Where the log is to end. Other damage before it ends the call with a <see cref="DiskReadException"/>.</param>
    /// <param name="changes">Takes true for the last segment, and returns changes of the state store for the same step.</param>
    public void Empty(LostBatches lost, Offset end, Func<bool, StateBatch> changes)
    {
        long last = lost.Changed.Select(range => Math.Max(range.From, range.Until - 1)).DefaultIfEmpty().Max();
        foreach (SegmentRepair repair in BeginRepairs(lost.Changed))
        {
            repair.Lost = lost;
            try
            {
                Complete(repair, lost, end);
            }
            catch (DiskException e) when (e is not DiskFailedException)
            {
                repair.Discard();
                throw;
            }

            repair.Install(changes(repair.End.Value > last || repair.Base == _checkpoint.FileBase), supersededUpto: Offset.Zero);
        }
    }

    /// <summary>Null unless the checkpoint describes the log's files, and its own file is whole.</summary>
    internal static DamagedLog? Of(RecoveringLog log)
    {
        Offset start = StoredLogStart.Load(log.Env.State, log.Id)?.Start ?? Offset.Zero;
        Offset[] all = SegmentName.ListBases(log.Env.Disk, log.Directory);
        if (RecoveryCheckpoint.Load(log.Env.State, log.Id) is not { Epochs.Markers: [var firstMarker, ..] } checkpoint
            || checkpoint.Epochs.Last != checkpoint.Position.Epoch
            || start > checkpoint.Position.Offset
            || !all.Contains(checkpoint.FileBase))
        {
            return null;
        }

        Offset first = Offset.Min(all.LastOrDefault(baseOffset => baseOffset <= start, all[0]), checkpoint.FileBase);
        using IDiskFile last = log.Env.Disk.Open(log.PathOf(checkpoint.FileBase), DiskAccess.ReadOnly);
        return first >= firstMarker.Start && last.Length >= checkpoint.FileBytes
            ? new DamagedLog(log, checkpoint, [.. all.Where(baseOffset => baseOffset >= first && baseOffset <= checkpoint.FileBase)], start)
            : null;
    }

    private void Complete(SegmentRepair repair, LostBatches lost, Offset end)
    {
        while (!repair.IsComplete)
        {
            _ = repair.Advance();
            if (repair.Wanted is not { Offset: var from })
            {
                continue;
            }

            _ = repair.Skip(nextCopy: end);
            if (from < end && !lost.Includes(from, repair.Next))
            {
                throw new DiskReadException("repair", _log.PathOf(repair.Base), 0, $"offset {from} could be read a moment ago");
            }
        }
    }

    /// <summary>False at damage. A later file begins with copies of markers that are known by then.</summary>
    private bool TryReadTail(Offset baseOffset, ref LogEpochs epochs, ref Offset end, Action<RecordBatch> onBatch)
    {
        try
        {
            using IDiskFile file = _log.Env.Disk.Open(_log.PathOf(baseOffset), DiskAccess.ReadOnly);
            using var scanner = new BatchScanner(file, baseOffset == _checkpoint.FileBase ? _checkpoint.FileBytes : 0);
            ScanStep step;
            while ((step = scanner.MoveNext()) == ScanStep.Batch)
            {
                RecordBatch batch = scanner.Current;
                if (batch.BaseOffset != end || (!batch.IsEpochMarker && batch.LeaderEpoch != epochs.Last))
                {
                    return false;
                }

                if (!batch.IsEpochMarker)
                {
                    onBatch(batch);
                    end = batch.NextOffset;
                }
                else if (batch.LeaderEpoch > epochs.Last)
                {
                    epochs = epochs.Add(EpochMarker.Of(batch));
                }
            }

            return step != ScanStep.Bad;
        }
        catch (DiskReadException)
        {
            return false;
        }
    }
}
