using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Offsets without an intact batch. They are none if only an epoch marker is damaged.</summary>
/// <param name="Offsets">The offsets.</param>
/// <param name="Damage">The first damage in their segment.</param>
public sealed record DamagedOffsets(OffsetGap Offsets, LogDamage Damage);

/// <summary>
/// Finds and empties the damaged batches of a log that no other replica can repair, up to its checkpoint (R70 in
/// docs/internals/replication.md). Throws the disk's failures. One thread at a time.
/// </summary>
public sealed class OnlyCopy
{
    private readonly RecoveringLog _log;
    private readonly RecoveryCheckpoint _checkpoint;
    private readonly Offset[] _bases;

    private OnlyCopy(RecoveringLog log, RecoveryCheckpoint checkpoint, Offset[] bases, Offset start)
    {
        _log = log;
        _checkpoint = checkpoint;
        _bases = bases;
        Start = Offset.Max(start, bases[0]);
    }

    public Offset Start { get; }

    /// <summary>The offset of the checkpoint. The next opening checks what follows, as after a crash.</summary>
    public Offset End => _checkpoint.Position.Offset;

    /// <summary>Reports each intact batch and each damage, in order. Only reads; the result is certain only for a closed log.</summary>
    public void Read(Action<RecordBatch> onBatch, Action<DamagedOffsets> onDamage)
    {
        foreach ((Offset baseOffset, Offset end) in _bases.Zip(_bases.Skip(1).Append(End)))
        {
            using var file = new FileWindow(_log.Env, _log.PathOf(baseOffset));
            var intact = new IntactBatches(
                file, baseOffset, _checkpoint.Epochs, () => new SegmentIndex(_log.Directory, baseOffset).TryLoadOffsets(_log.Env.Disk));
            for (Offset next = baseOffset; next < end;)
            {
                if (intact.TryFind(next))
                {
                    var batch = new RecordBatch(intact.Current.Span);
                    onBatch(batch);
                    next = batch.NextOffset;
                }
                else
                {
                    var offsets = new OffsetGap(next.Value, intact.SkipDamage(next, end).Value);
                    onDamage(new DamagedOffsets(offsets, intact.Damage!));
                    next = new Offset(offsets.Until);
                }
            }

            if (intact.Damage is { } damage)
            {
                onDamage(new DamagedOffsets(new OffsetGap(baseOffset.Value, baseOffset.Value), damage));
            }
        }
    }

    /// <summary>
    /// Writes segments of the closed log again, oldest first, with empty batches in place of the damage. Each is durable before the next
    /// begins, and one that loses records stays as a <c>.cut</c> file.
    /// </summary>
    /// <param name="ranges">The segments are those that hold these offsets, or the first offset of an empty range.</param>
    /// <param name="damaged">What <see cref="Read"/> has found. Other damage ends the call with a <see cref="DiskReadException"/>.</param>
    /// <param name="drops">Selects intact batches that are emptied too.</param>
    /// <param name="changes">Changes of the state store, which are made in one step with each segment.</param>
    public void Rewrite(IEnumerable<OffsetGap> ranges, OffsetGap[] damaged, Func<RecordBatch, bool> drops, Func<StateBatch> changes)
    {
        Offset done = Offset.None;
        foreach (OffsetGap range in ranges.OrderBy(range => range.From))
        {
            Offset next = _bases.Last(baseOffset => baseOffset.Value <= range.From);
            for (next = Offset.Max(next, done); next.Value <= Math.Max(range.From, range.Until - 1) && next < End; next = done)
            {
                done = Rewrite(next, damaged, drops, changes());
            }
        }
    }

    /// <summary>Null unless the checkpoint describes the log's files, and its own file is whole.</summary>
    internal static OnlyCopy? Of(RecoveringLog log)
    {
        Offset start = StoredLogStart.Load(log.Env.State, log.Id)?.Start ?? Offset.Zero;
        Offset[] all = SegmentName.ListBases(log.Env.Disk, log.Directory);
        if (RecoveryCheckpoint.Load(log.Env.State, log.Id) is not { Epochs.Markers: [var firstMarker, ..] } checkpoint
            || !all.Contains(checkpoint.FileBase))
        {
            return null;
        }

        Offset first = Offset.Min(all.LastOrDefault(baseOffset => baseOffset <= start, all[0]), checkpoint.FileBase);
        using IDiskFile last = log.Env.Disk.Open(log.PathOf(checkpoint.FileBase), DiskAccess.ReadOnly);
        return first >= firstMarker.Start && last.Length >= checkpoint.FileBytes
            ? new OnlyCopy(log, checkpoint, [.. all.Where(baseOffset => baseOffset >= first && baseOffset <= checkpoint.FileBase)], start)
            : null;
    }

    /// <summary>Returns the offset after the segment.</summary>
    private Offset Rewrite(Offset baseOffset, OffsetGap[] damaged, Func<RecordBatch, bool> drops, StateBatch changes)
    {
        string path = _log.PathOf(baseOffset);
        SegmentRepair repair = SegmentRepair.Begin(_log, new LogDamage(path, 0, "it is emptied"), _checkpoint.Position.Epoch, null)
            ?? throw new DiskReadException("repair", path, 0, "the state store does not describe this segment");
        repair.Drops = drops;
        try
        {
            while (!repair.IsComplete)
            {
                _ = repair.Advance();
                if (repair.Wanted is not null && repair.EmptyWanted() is var lost
                    && !Array.Exists(damaged, known => known.From <= lost.From && lost.Until <= known.Until))
                {
                    throw new DiskReadException("repair", path, 0, $"offset {lost.From} could be read a moment ago");
                }
            }
        }
        catch (DiskException e) when (e is not DiskFailedException)
        {
            repair.Discard();
            throw;
        }

        repair.Install(changes, supersededUpto: Offset.Zero);
        return repair.End;
    }
}
