using System.Buffers;
using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Writes a damaged segment of a closed log again, to a temporary file (R64 in docs/internals/replication.md). The epoch markers come from
/// the checkpoint, and the offsets before the log start become empty batches. The log is unchanged until <see cref="Install"/>. It keeps no
/// file open between its steps. Throws the disk's failures.
/// </summary>
public sealed class SegmentRepair : SegmentCheck
{
    /// <summary>Positions must fit an index. Copies from a replica that has compacted less can be longer than what they replace.</summary>
    private const long BytesMax = int.MaxValue - (2 * BatchScanner.BatchBytesMax);

    private const int CopyBytes = 256 * 1024;

    private readonly RecoveringLog _log;
    private readonly RecoveryCheckpoint _checkpoint;
    private readonly ImmutableArray<EpochMarker> _markers;
    private readonly ArrayBufferWriter<byte> _pending = new();
    private long _writtenBytes;
    private int _markersWritten;
    private int _lastEntryBytes;
    private Offset _next;
    private long _maxTimestampMs = -1;
    private Offset _compactedCopiesEnd = Offset.Zero;
    private (Offset From, Offset Until, long BytesMax) _preferred;
    private bool _losesRecords;

    private SegmentRepair(RecoveringLog log, RecoveryCheckpoint checkpoint, Offset baseOffset, Offset start, Offset end, bool truncates)
        : base(
            WindowOf(log, baseOffset), baseOffset, checkpoint.Epochs, () => IndexOf(log, baseOffset), Offset.Max(baseOffset, start), end,
            checkpoint.BytesOf(baseOffset))
    {
        _log = log;
        _checkpoint = checkpoint;
        Truncates = truncates;
        _markers = Epochs.MarkersFrom(baseOffset);
        _next = baseOffset;
    }

    /// <summary>True if the log will end at <see cref="SegmentCheck.End"/>, before a batch that was never committed (R66).</summary>
    public bool Truncates { get; }

    /// <summary>True if a copy may be a batch that this replica's compaction had removed, such as an aborted one.</summary>
    public bool UndoesCompaction => CopiedBatches > 0 && MayBeCompacted;

    public bool MayBeCompacted => _log.Config.IsCompacted || CleanedUpto > Offset.Zero;

    public override bool PrefersCopy =>
        Next >= _preferred.From && Next < _preferred.Until && _writtenBytes + _pending.WrittenCount < _preferred.BytesMax;

    /// <summary>What an operator has given up, or null. Any other offsets that are skipped stay damaged in the new file.</summary>
    internal LostBatches? Lost { get; set; }

    private LogEnvironment Env => _log.Env;

    private string TemporaryPath => SegmentName.PathOf(_log.Directory, Base, SegmentName.Repaired);

    private Offset CleanedUpto => RecoveryCheckpoint.LoadCleanedUpto(Env.State, _log.Id);

    private bool HoldsCheckpoint => Truncates || Base == _checkpoint.FileBase;

    public override long Advance(int bytesMax = StepBytesMax)
    {
        long bytes = base.Advance(bytesMax);
        using IDiskFile file = OpenTemporary();
        WritePending(file);
        return bytes;
    }

    /// <summary>
    /// Takes a range of offsets from a replica that has no damage there, because a misplaced or stale block has intact batches too. It
    /// stops early if that replica has compacted so much less that the rest of this segment might not fit an index.
    /// </summary>
    public void PreferCopies(Offset from, Offset until)
    {
        _preferred = (from, until, BytesMax - (EndPosition ?? 0));
        ForgetWanted();
    }

    /// <summary>Deletes the temporary file of a repair that cannot be completed now.</summary>
    public void Discard() => Env.Disk.DeleteFile(TemporaryPath);

    /// <summary>Replaces the segment, once <see cref="SegmentCheck.IsComplete"/>. Durable when it returns.</summary>
    /// <param name="batch">Further changes of the state store, which are made in the same step.</param>
    /// <param name="supersededUpto">The greatest <see cref="BatchCopies.SupersededUpto"/> of the copies.</param>
    public void Install(StateBatch batch, Offset supersededUpto)
    {
        Invariant.Require(IsComplete);
        AddEmptyUpTo(End);
        if (HoldsCheckpoint)
        {
            AddMarkers();
        }

        var position = new LogPosition(_markers[_markersWritten - 1].Epoch, End);
        Invariant.Require(!HoldsCheckpoint || Truncates || position == _checkpoint.Position); // the replica keeps its vote
        TailLoss loss;
        using (IDiskFile file = OpenTemporary())
        {
            WritePending(file);
            loss = HoldsCheckpoint && !Truncates ? CopyTail(file) : TailLoss.None;
            file.Sync();
        }

        if (loss != TailLoss.None)
        {
            StoredTailLoss.Raise(batch, Env.State, _log.Id, loss);
        }

        AddCheckpoint(batch, position);
        AddCompaction(batch, supersededUpto);
        RepairedSegment.Commit(_log, Base, keepsOldFile: _losesRecords || loss != TailLoss.None, batch);
    }

    /// <summary>As <see cref="ClosedLog.BeginRepair"/>.</summary>
    internal static SegmentRepair? Begin(RecoveringLog log, LogDamage damage, Epoch? epochMax, Offset? truncateAt)
    {
        if (RecoveryCheckpoint.Load(log.Env.State, log.Id) is not { Epochs.Markers: [var firstMarker, ..] } checkpoint
            || checkpoint.Epochs.Last != checkpoint.Position.Epoch
            || !(checkpoint.Position.Epoch <= epochMax))
        {
            return null;
        }

        Offset start = StoredLogStart.Load(log.Env.State, log.Id)?.Start ?? Offset.Zero;
        Offset? damaged = damage is not MissingSegments
            ? SegmentName.TryParse(Path.GetFileName(damage.File), SegmentName.Log)
            : checkpoint.Segments.Select(info => info.Base).Where(known => known <= start).Append(firstMarker.Start).Max();
        if (damaged is not { } baseOffset || baseOffset < firstMarker.Start || start > checkpoint.Position.Offset
            || (damage is MissingSegments missing && (baseOffset > start || baseOffset >= missing.Before))
            || !checkpoint.Covers(baseOffset, damage.Position))
        {
            return null;
        }

        Offset end = EndOf(log, checkpoint, baseOffset);
        long bytes = start < end ? checkpoint.BytesOf(baseOffset) ?? 0 : 0; // deleted records become empty batches
        string temporary = SegmentName.PathOf(log.Directory, baseOffset, SegmentName.Repaired);
        log.Env.Disk.DeleteFile(temporary);
        if (!log.Env.Space.FitsInHeadroom(bytes))
        {
            throw new DiskFullException($"repair of {bytes} bytes into", temporary, 0);
        }

        Invariant.Require(truncateAt is not { } at || (at >= baseOffset && at >= start && at < end));
        if (start > baseOffset)
        {
            BackUpStart(log);
        }

        log.Env.Disk.Open(temporary, DiskAccess.CreateNew).Dispose();
        return new SegmentRepair(log, checkpoint, baseOffset, start, truncateAt ?? end, truncates: truncateAt is not null);
    }

    private protected override void OnSkipped(Offset from)
    {
        _losesRecords = true;
        AddEmptyUpTo(from);
        if (Lost?.Includes(from, Next) != true)
        {
            AddEmptyUpTo(Next, staysDamaged: true);
            return;
        }

        foreach (LostMarker marker in Lost.Markers.Where(marker => marker.Offset >= from && marker.Offset < Next).OrderBy(m => m.Offset))
        {
            AddEmptyUpTo(marker.Offset);
            AddMarkers();
            marker.WriteTo(_pending.GetSpan(TransactionMarker.Bytes)[..TransactionMarker.Bytes], Epochs.At(_next));
            _pending.Advance(TransactionMarker.Bytes);
            _next += 1;
            _lastEntryBytes = TransactionMarker.Bytes;
        }

        AddEmptyUpTo(Next);
    }

    private protected override void OnBatch(RecordBatch batch, bool isCopy)
    {
        bool isDropped = Lost?.Includes(batch) == true;
        _losesRecords |= isDropped;
        if (isDropped || IsEmptyRange(batch))
        {
            AddEmptyUpTo(Next);
        }
        else
        {
            AddEmptyUpTo(batch.BaseOffset);
            AddMarkers();
            _pending.Write(batch.Bytes);
            _next = batch.NextOffset;
            _maxTimestampMs = Math.Max(_maxTimestampMs, batch.MaxTimestampMs);
        }

        _lastEntryBytes = batch.TotalBytes;
        if (isCopy && batch.IsCompacted)
        {
            _compactedCopiesEnd = Next;
        }
    }

    /// <summary>Only compaction turns records into an empty batch.</summary>
    private protected override bool KeepsOwn(RecordBatch own, RecordBatch copy) =>
        own.Bytes.SequenceEqual(copy.Bytes) || (copy.IsEmpty && !own.IsEmpty && !MayBeCompacted);

    /// <summary>The empty batches in place of deleted records must stay before the log start, also if the state store is lost.</summary>
    private static void BackUpStart(RecoveringLog log)
    {
        if (StoredLogStart.Load(log.Env.State, log.Id) is { } start
            && start.Start > (LogStartFile.Load(log.Env.Disk, log.Directory)?.Start ?? Offset.Zero))
        {
            LogStartFile.Store(log.Env.Disk, log.Directory, start);
        }
    }

    private static bool HeadersLeadTo(IDiskFile file, long end)
    {
        var header = new byte[BatchHeader.Bytes];
        long at = 0;
        while (at < end && file.Read(at, header) == header.Length && BatchHeader.ReadTotalBytes(header) >= BatchHeader.Bytes)
        {
            at += BatchHeader.ReadTotalBytes(header);
        }

        return at == end;
    }

    /// <summary>The offset at which the next file begins, or a missing one did, or else the checkpoint.</summary>
    private static Offset EndOf(RecoveringLog log, RecoveryCheckpoint checkpoint, Offset baseOffset)
    {
        if (baseOffset == checkpoint.FileBase)
        {
            return checkpoint.Position.Offset;
        }

        Offset end = SegmentName.ListBases(log.Env.Disk, log.Directory).Append(checkpoint.FileBase).Where(next => next > baseOffset).Min();
        Offset stored = checkpoint.Segments.Select(info => info.Base).FirstOrDefault(next => next > baseOffset, end);
        if (stored >= end)
        {
            return end;
        }

        // A state store that is older than the files may still name a segment that compaction has merged into this one.
        using FileWindow file = WindowOf(log, baseOffset);
        var intact = new IntactBatches(file, baseOffset, checkpoint.Epochs, () => IndexOf(log, baseOffset), end, endPosition: null);
        return intact.TryFind(stored) ? end : stored;
    }

    private void AddMarkers()
    {
        while (_markersWritten < _markers.Length && _markers[_markersWritten].Start == _next)
        {
            EpochMarker marker = _markers[_markersWritten++];
            marker.WriteTo(_pending.GetSpan(marker.Length));
            _pending.Advance(marker.Length);
            _lastEntryBytes = marker.Length;
        }
    }

    /// <summary>Offsets that stay damaged get a wrong checksum, so that a replica that returns can still repair them.</summary>
    private void AddEmptyUpTo(Offset end, bool staysDamaged = false)
    {
        while (_next < end)
        {
            AddMarkers();
            Offset next = Offset.Min(Offset.Min(end, _next + EmptyBatch.SpanMax), Epochs.NextStartAfter(_next));
            Span<byte> empty = _pending.GetSpan(EmptyBatch.Bytes);
            EmptyBatch.Write(empty, Epochs.At(_next), _next, next);
            empty[BatchHeader.CrcAt] ^= staysDamaged ? byte.MaxValue : byte.MinValue;
            _pending.Advance(EmptyBatch.Bytes);
            _next = next;
            _lastEntryBytes = Math.Max(_lastEntryBytes, TornWrite.SectorBytes); // what it replaces is unknown
        }
    }

    /// <summary>A scan of the log for a recovery deletes temporary files. The repair then starts again.</summary>
    private IDiskFile OpenTemporary() => Env.Disk.FileExists(TemporaryPath)
        ? Env.Disk.Open(TemporaryPath, DiskAccess.ReadWrite)
        : throw new DiskBusyException("open", TemporaryPath, 0, "the file was removed");

    private void WritePending(IDiskFile file)
    {
        long end = _writtenBytes + _pending.WrittenCount;
        if (end > BytesMax || !Env.Space.FitsInHeadroom(_pending.WrittenCount))
        {
            throw new DiskFullException($"repair of {end} bytes into", TemporaryPath, 0);
        }

        file.Write(_writtenBytes, _pending.WrittenSpan);
        Env.Pacer.WriteBack(file, _writtenBytes, end);
        _writtenBytes = end;
        _pending.ResetWrittenCount();
    }

    /// <summary>Copies the bytes after the checkpoint unchanged, for recovery to judge. Returns what recovery will not see.</summary>
    private TailLoss CopyTail(IDiskFile file)
    {
        long from = _checkpoint.FileBytes;
        try
        {
            if (!Env.Disk.FileExists(_log.PathOf(Base)))
            {
                return TailLoss.Damaged;
            }

            using IDiskFile old = Env.Disk.Open(_log.PathOf(Base), DiskAccess.ReadOnly);
            long dataEnd = SegmentTail.FindDataEnd(old, from, stopAtFirst: false);
            long end = dataEnd > from ? Math.Min(old.Length, dataEnd + BatchScanner.BatchBytesMax) : from; // a batch may end in zeros
            TailLoss loss = TailLoss.None;
            if (dataEnd > from && (_writtenBytes - from) % TornWrite.SectorBytes != 0)
            {
                // Only the old file's sector boundaries tell a torn write from damage.
                (end, Offset next) = SegmentTail.FindValidEnd(old, from, End);
                loss = SegmentTail.LossAt(old, end, dataEnd, next);
            }

            var buffer = new byte[CopyBytes];
            for (long at = from; at < end; at += buffer.Length)
            {
                int count = old.Read(at, buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - at)));
                file.Write(_writtenBytes + at - from, buffer.AsSpan(0, count));
            }

            // A file without a byte of the last entry before the checkpoint may be an older version of itself. A compacted copy does not
            // tell how long that entry was.
            bool isCurrent = old.Length >= from
                && (SegmentTail.HasBytes(old, Math.Max(0, from - _lastEntryBytes)) || HeadersLeadTo(old, from));
            return isCurrent || EndsAtRoll(old) ? loss : TailLoss.Damaged;
        }
        catch (DiskReadException)
        {
            file.SetLength(_writtenBytes);
            return TailLoss.Damaged;
        }
    }

    /// <summary>True if the file ends after its last record because a roll has moved the checkpoint's markers to the next file.</summary>
    private bool EndsAtRoll(IDiskFile old) =>
        End > Base
        && old.Length == _checkpoint.FileBytes - _markers.Where(marker => marker.Start == End).Sum(marker => marker.Length)
        && Env.Disk.FileExists(_log.PathOf(End))
        && _log.FindRepeatedMarker(End) is not null;

    /// <summary>Adds the new file's length. Without a stored length, recovery scans a segment, and gives it the present time.</summary>
    private void AddCheckpoint(StateBatch batch, LogPosition position)
    {
        List<SegmentInfo> segments = [.. _checkpoint.Segments.Where(info => !Truncates || info.Base <= Base)];
        int at = segments.FindIndex(info => info.Base == Base);
        if (at >= 0)
        {
            bool hasTimesOfAll = HoldsCheckpoint
                ? !Truncates && segments[at].Bytes == _checkpoint.FileBytes
                : segments.ElementAtOrDefault(at + 1).Base == End;
            if (hasTimesOfAll)
            {
                segments[at] = segments[at] with { Bytes = _writtenBytes, MaxTimestampMs = _maxTimestampMs };
            }
            else
            {
                segments.RemoveAt(at);
            }
        }

        RecoveryCheckpoint.StoreSegments(batch, _log.Id, segments);
        if (HoldsCheckpoint)
        {
            RecoveryCheckpoint.StoreMark(batch, _log.Id, new RecoveryCheckpoint(position, Base, _writtenBytes));
            StoredEpochs.Put(batch, _log.Id, Epochs.TruncateTo(position));
        }
    }

    /// <summary>The copies may be compacted less than this log, or further (R65).</summary>
    private void AddCompaction(StateBatch batch, Offset supersededUpto)
    {
        if (CopiedBatches == 0)
        {
            return;
        }

        Offset cleaned = CleanedUpto;
        Offset superseded = Offset.Max(cleaned, RecoveryCheckpoint.LoadSupersededUpto(Env.State, _log.Id));
        RecoveryCheckpoint.StoreCleanedUpto(batch, _log.Id, Offset.Min(cleaned, Base));
        if (_compactedCopiesEnd > Offset.Zero)
        {
            superseded = Offset.Max(superseded, supersededUpto);
            Offset dropped = RecoveryCheckpoint.LoadTombstonesDropped(Env.State, _log.Id);
            RecoveryCheckpoint.StoreTombstonesDropped(batch, _log.Id, Offset.Max(dropped, _compactedCopiesEnd));
        }

        RecoveryCheckpoint.StoreSupersededUpto(batch, _log.Id, superseded);
    }
}
