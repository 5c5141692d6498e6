using System.Buffers;
using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Writes the remaining records of neighbouring segments to one temporary file. Offsets stay without gaps: a batch without remaining
/// records becomes an empty one, and neighbouring empty batches of one leader epoch are merged. For one thread, used once. Failure policy:
/// disk exceptions go to the caller, which removes the file. Compaction frees space, so it may use a part of the disk's headroom (its
/// reserve of free space); the broker's own partitions may use all of it.
/// </summary>
internal sealed class SegmentRewrite : IDisposable
{
    private const int BufferBytes = 512 * 1024;

    /// <summary>The size limit of the new file, so that positions fit an index. Batches may grow when they get a delete horizon.</summary>
    private const long BytesMax = int.MaxValue - BatchScanner.BatchBytesMax - (1024 * 1024);

    private readonly IDisk _disk;
    private readonly CompactionPlan _plan;
    private readonly CompactionFilter _filter;
    private readonly BatchRewriter _rewriter;
    private readonly CleanerThrottle _throttle;
    private readonly ImmutableArray<Segment> _group;
    private readonly SegmentFile _file;
    private readonly byte[] _emptyBatch = new byte[EmptyBatch.Bytes];
    private readonly byte[] _buffer;
    private int _buffered;
    private long _bytes;
    private Offset _next;
    private bool _endsWithRecord;
    private bool _hasChanged;
    private bool _isFileKept;

    // The pending empty range, which following empty batches may extend; none when both offsets are equal.
    private Epoch _emptyEpoch;
    private Offset _emptyFrom;
    private Offset _emptyNext;

    public SegmentRewrite(
        IDisk disk,
        CompactionPlan plan,
        ImmutableArray<Segment> group,
        CompactionFilter filter,
        BatchRewriter rewriter,
        CleanerThrottle throttle)
    {
        _disk = disk;
        _plan = plan;
        _group = group;
        _filter = filter;
        _rewriter = rewriter;
        _throttle = throttle;
        _next = group[0].Base;
        Path = SegmentName.PathOf(plan.Log.Directory, group[0].Base, SegmentName.Cleaned);
        disk.DeleteFile(Path);
        _file = plan.Log.Env.Files.Open(Path, DiskAccess.CreateNew);
        _buffer = new byte[BufferBytes];
        Segment = new Segment(plan.Log.Env, plan.Log.Directory, group[0].Base, _file, 0);
    }

    public string Path { get; }

    public Segment Segment { get; }

    public long RecordsBefore { get; private set; }

    public long RecordsAfter { get; private set; }

    public long BytesRead { get; private set; }

    public long BytesBefore => _group.Sum(s => s.Bytes);

    private DiskPacer Pacer => _plan.Log.Env.Pacer;

    /// <summary>Writes the file and makes it durable. Null when it would equal the old one, or when it cannot be completed.</summary>
    public Replacement? Run(out bool isComplete)
    {
        isComplete = true;
        _hasChanged = _group.Length > 1;
        for (int i = 0; i < _group.Length; i++)
        {
            isComplete = TryCopy(_group[i], isFirst: i == 0);
            if (!isComplete)
            {
                return null;
            }
        }

        FlushEmpty();
        Invariant.Require(_next == _group[^1].NextOffset && _endsWithRecord);
        if (!_hasChanged)
        {
            return null;
        }

        _throttle.Throttle(_buffered);
        FlushBuffer();
        Segment.OnRecovered(_bytes, _next, endsWithRecord: true);
        Segment.SetFileBytes(_bytes);
        _file.WriteBack(Pacer);
        _file.Sync();
        Segment.Index.SaveTemporary(_disk);
        Segment.MarkClosed();
        _isFileKept = true;
        return new Replacement(_group, Segment, Path);
    }

    /// <summary>Deletes the temporary file, unless <see cref="Run"/> returned it as a replacement.</summary>
    public void Dispose()
    {
        if (!_isFileKept)
        {
            _ = Segment.Retire();
            if (!_plan.Log.IsClosed)
            {
                _disk.DeleteFile(Path);
            }
        }
    }

    private bool TryCopy(Segment segment, bool isFirst)
    {
        var order = new BatchOrder(segment);
        using var scanner = new BatchScanner(segment);
        while (scanner.NextPosition < segment.Bytes)
        {
            if (_throttle.IsStopped || _plan.Log.IsClosed)
            {
                return false;
            }

            if (scanner.MoveNext() != ScanStep.Batch)
            {
                throw new LogDamageException(new LogDamage(segment.Path, scanner.Position, scanner.Fault));
            }

            order.Check(scanner.Current, scanner.Position);
            int bytes = (int)(scanner.NextPosition - scanner.Position);
            BytesRead += bytes;
            long written = _bytes;
            bool isRepeatedMarker = scanner.Position == 0 && segment.Base > Offset.Zero;
            if (!isRepeatedMarker || isFirst)
            {
                RewriteEntry(scanner.CurrentMemory);
            }

            // Waits only between batches, when no mapped bytes are in use.
            _throttle.Throttle(bytes + _bytes - written);
            while (_bytes > written && _file.DirtyBytes >= Pacer.PieceBytes)
            {
                _ = _file.WriteBackPiece(Pacer);
            }

            if (_bytes + _buffered > BytesMax)
            {
                return false;
            }
        }

        return true;
    }

    private void RewriteEntry(ReadOnlyMemory<byte> bytes)
    {
        var batch = new RecordBatch(bytes.Span);
        if (batch.IsEpochMarker)
        {
            FlushEmpty();
            Write(batch.Bytes);
            _endsWithRecord = false;
            return;
        }

        RecordsBefore += batch.RecordsCount;
        if (batch.IsEmpty)
        {
            bool isKept = _plan.Kept.Keeps(batch);
            _hasChanged |= !isKept && batch.ProducerId.IsSome;
            AddEmptyBatch(batch, isKept);
            return;
        }

        if (batch.BaseOffset >= _filter.End || (batch.IsControl && _filter.KeepsMarker(batch, _plan.Config.DeleteRetentionMs)))
        {
            FlushEmpty();
            WriteBatch(batch.Bytes);
            return;
        }

        _filter.BatchHorizonMs = batch.DeleteHorizonMs;

        // Aborts before the log start are forgotten, so such a batch must not be written as committed.
        bool isOutcomeUnknown = batch.IsTransactional && batch.NextOffset <= _plan.Log.Bounds.LogStart;
        RewriteOutcome outcome = batch.IsControl || isOutcomeUnknown || _plan.Transactions?.IsAborted(batch) == true
            ? RewriteOutcome.Emptied
            : _rewriter.Rewrite(bytes, _filter, _plan.HorizonMs);
        if (outcome == RewriteOutcome.Emptied)
        {
            _hasChanged = true;
            AddEmptyBatch(batch, !batch.IsControl && _plan.Kept.Keeps(batch));
            return;
        }

        FlushEmpty();
        _hasChanged |= outcome == RewriteOutcome.Changed || batch.IsTransactional;
        ReadOnlySpan<byte> result = outcome == RewriteOutcome.Changed ? _rewriter.Result : batch.Bytes;
        if (batch.IsTransactional)
        {
            WriteCommitted(result);
            return;
        }

        WriteBatch(result);
    }

    /// <summary>Writes a committed batch as non-transactional, so it needs no marker (T21 in docs/internals/transactions.md).</summary>
    private void WriteCommitted(ReadOnlySpan<byte> batch)
    {
        byte[] copy = ArrayPool<byte>.Shared.Rent(batch.Length);
        batch.CopyTo(copy);
        BatchHeader.StampTransactional(copy.AsSpan(0, batch.Length), isTransactional: false);
        WriteBatch(copy.AsSpan(0, batch.Length));
        ArrayPool<byte>.Shared.Return(copy);
    }

    /// <summary>Writes a batch without records: unchanged when it must be kept, else as a part of an empty range.</summary>
    private void AddEmptyBatch(RecordBatch batch, bool isKept)
    {
        if (isKept)
        {
            FlushEmpty();
            if (batch.IsEmpty)
            {
                WriteBatch(batch.Bytes);
                return;
            }

            EmptyBatch.WriteKept(_emptyBatch, batch);
            WriteBatch(_emptyBatch);
            return;
        }

        bool extendsEmptyRange = _emptyNext > _emptyFrom
            && _emptyEpoch == batch.LeaderEpoch
            && batch.NextOffset - _emptyFrom <= EmptyBatch.SpanMax;
        if (!extendsEmptyRange)
        {
            FlushEmpty();
            _emptyEpoch = batch.LeaderEpoch;
            _emptyFrom = batch.BaseOffset;
        }
        else
        {
            _hasChanged = true;
        }

        _emptyNext = batch.NextOffset;
    }

    private void FlushEmpty()
    {
        if (_emptyNext > _emptyFrom)
        {
            EmptyBatch.Write(_emptyBatch, _emptyEpoch, _emptyFrom, _emptyNext);
            _emptyFrom = _emptyNext;
            WriteBatch(_emptyBatch);
        }
    }

    private void WriteBatch(ReadOnlySpan<byte> bytes)
    {
        var batch = new RecordBatch(bytes);
        Invariant.Require(batch.BaseOffset == _next);
        Segment.Index.Add(batch, _bytes + _buffered, _plan.Config.IndexIntervalBytes);
        _next = batch.NextOffset;
        _endsWithRecord = true;
        RecordsAfter += batch.RecordsCount;
        Write(bytes);
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        if (_buffered + bytes.Length > _buffer.Length)
        {
            FlushBuffer();
        }

        if (bytes.Length > _buffer.Length)
        {
            WriteOut(bytes);
            return;
        }

        bytes.CopyTo(_buffer.AsSpan(_buffered));
        _buffered += bytes.Length;
    }

    private void FlushBuffer()
    {
        if (_buffered > 0)
        {
            WriteOut(_buffer.AsSpan(0, _buffered));
            _buffered = 0;
        }
    }

    private void WriteOut(ReadOnlySpan<byte> bytes)
    {
        DiskSpaceGuard space = _plan.Log.Env.Space;
        if (!_plan.Log.MayUseHeadroom && !space.TryReserve(bytes.Length) && !space.FitsInHeadroom(bytes.Length))
        {
            throw new DiskFullException("compaction into", Path, errno: 0);
        }

        _file.Write(_bytes, bytes);
        _bytes += bytes.Length;
    }
}
