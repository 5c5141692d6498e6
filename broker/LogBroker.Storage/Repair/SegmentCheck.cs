using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Goes through a range of one segment in steps, and takes each batch from the segment's file if it is intact there. Otherwise it waits for
/// another replica's copy (R64 in docs/internals/replication.md). One thread at a time; a step may wait for the disk.
/// </summary>
public abstract class SegmentCheck
{
    /// <summary>A step ends after this many bytes, so that other work gets its thread.</summary>
    public const int StepBytesMax = 8 * 1024 * 1024;

    private readonly FileWindow _file;
    private readonly IntactBatches _own;
    private ReadOnlyMemory<byte> _copies;
    private Offset _batchStartMin;

    /// <summary>The first batch may begin before <paramref name="from"/>, as one does that holds the log start.</summary>
    private protected SegmentCheck(
        FileWindow file, Offset baseOffset, LogEpochs epochs, Func<IndexEntries?> index, Offset from, Offset end, long? endPosition)
    {
        _file = file;
        _own = new IntactBatches(file, baseOffset, epochs, index, end, endPosition);
        EndPosition = endPosition;
        Epochs = epochs;
        Base = baseOffset;
        Next = Offset.Min(from, end);
        End = end;
        _batchStartMin = baseOffset;
    }

    /// <summary>The segment's first offset.</summary>
    public Offset Base { get; }

    /// <summary>The offset after the batches so far.</summary>
    public Offset Next { get; private set; }

    /// <summary>The offset after the range.</summary>
    public Offset End { get; }

    public bool IsComplete => Next == End;

    /// <summary>The epoch and an offset of the batch that it needs a copy of, or null.</summary>
    public LogPosition? Wanted { get; private set; }

    /// <summary>The offset of the last batch so far that the segment's file does not have intact, or null.</summary>
    public Offset? LastDamaged { get; private set; }

    /// <summary>True if the next batch must be a copy, even if the segment's file has an intact one.</summary>
    public virtual bool PrefersCopy => false;

    /// <summary>The number of batches that came from elsewhere.</summary>
    public int CopiedBatches { get; private set; }

    private protected LogEpochs Epochs { get; }

    /// <summary>The byte at which the segment ends, if that is known.</summary>
    private protected long? EndPosition { get; }

    /// <summary>True if the log ends there too, so that epoch markers may follow the last record.</summary>
    private protected bool EndsLog { get; init; }

    /// <summary>Damage before this offset needs no copy, because those records are deleted.</summary>
    private protected Offset LogStart { get; init; }

    private protected LogDamage? FirstDamage => _own.Damage;

    private Offset BatchEndMax => Offset.Min(End, Epochs.NextStartAfter(Next));

    /// <summary>Continues until the end, a batch that needs a copy, or this many bytes. Returns the bytes that it passed.</summary>
    /// <exception cref="DiskException">The process is at a limit, or a repair could not write.</exception>
    public virtual long Advance(int bytesMax = StepBytesMax)
    {
        using (_file)
        {
            long bytes = 0;
            while (!IsComplete && Wanted is null && bytes < bytesMax)
            {
                if (PrefersCopy)
                {
                    bytes += PassCopy();
                    continue;
                }

                if (TryFindOwn(out RecordBatch own))
                {
                    bytes += Pass(own, isCopy: false);
                    continue;
                }

                LastDamaged = Next;
                if (Next < LogStart)
                {
                    Next = Offset.Min(LogStart, End);
                }
                else
                {
                    bytes += PassCopy();
                }
            }

            if (IsComplete && EndsLog)
            {
                _own.CheckLastMarkers();
            }

            return bytes;
        }
    }

    /// <summary>Takes consecutive batches from another replica. False unless they include an intact copy of the wanted one.</summary>
    public bool TryTakeCopies(ReadOnlyMemory<byte> batches)
    {
        _copies = batches;
        if (!TryFindCopy(out _))
        {
            return false;
        }

        Wanted = null;
        return true;
    }

    /// <summary>Gives up the wanted batch, and goes on at the next intact one. Returns the offsets in between.</summary>
    /// <param name="nextCopy">An offset after the wanted one at which a copy may begin, or null. It goes no further than that.</param>
    /// <exception cref="DiskBusyException">The process is at a limit.</exception>
    public OffsetGap Skip(Offset? nextCopy)
    {
        Offset from = Wanted!.Value.Offset;
        using (_file)
        {
            Next = Offset.Min(_own.SkipDamage(from), nextCopy > from ? nextCopy.Value : End);
        }

        _batchStartMin = Next;
        Wanted = null;
        OnSkipped(from);
        return new OffsetGap(from.Value, Next.Value);
    }

    /// <summary>True for a batch that only stands for offsets without records, so that it may be shortened at either end (C3).</summary>
    private protected static bool IsEmptyRange(RecordBatch batch) => batch.IsEmpty && !batch.ProducerId.IsSome;

    private protected static FileWindow WindowOf(RecoveringLog log, Offset baseOffset) => new(log.Env, log.PathOf(baseOffset));

    private protected static IndexEntries? IndexOf(RecoveringLog log, Offset baseOffset) =>
        new SegmentIndex(log.Directory, baseOffset).TryLoadOffsets(log.Env.Disk);

    /// <summary>Called for each batch, with <see cref="Next"/> after it. Only an empty range may extend past that.</summary>
    private protected virtual void OnBatch(RecordBatch batch, bool isCopy)
    {
    }

    /// <summary>Called for offsets that are given up, with <see cref="Next"/> after them.</summary>
    private protected virtual void OnSkipped(Offset from)
    {
    }

    /// <summary>True if an intact batch of the segment's file stays, although a copy is preferred.</summary>
    private protected virtual bool KeepsOwn(RecordBatch own, RecordBatch copy) => true;

    /// <summary>Looks at the wanted batch again, because <see cref="PrefersCopy"/> has changed.</summary>
    private protected void ForgetWanted() => Wanted = null;

    /// <summary>Without a copy, it sets <see cref="Wanted"/> and returns 0.</summary>
    private int PassCopy()
    {
        if (!TryFindCopy(out RecordBatch copy))
        {
            Wanted = new LogPosition(Epochs.At(Next), Next);
            return 0;
        }

        if (PrefersCopy && TryFindOwn(out RecordBatch own) && KeepsOwn(own, copy))
        {
            return Pass(own, isCopy: false);
        }

        _own.OnCopied(copy);
        return Pass(copy, isCopy: true);
    }

    private bool TryFindOwn(out RecordBatch own)
    {
        bool isFound = _own.TryFind(Next);
        own = isFound ? new RecordBatch(_own.Current.Span) : default;
        return isFound && Fits(own);
    }

    private int Pass(RecordBatch batch, bool isCopy)
    {
        Next = Offset.Min(batch.NextOffset, BatchEndMax);
        _batchStartMin = Next;
        CopiedBatches += isCopy ? 1 : 0;
        OnBatch(batch, isCopy);
        return batch.TotalBytes;
    }

    private bool TryFindCopy(out RecordBatch copy)
    {
        while (BatchScanner.TryParseIntact(_copies.Span, out copy))
        {
            if (copy.NextOffset > Next)
            {
                return Fits(copy);
            }

            _copies = _copies[copy.TotalBytes..];
        }

        return false;
    }

    private bool Fits(RecordBatch batch)
    {
        if (batch.IsEpochMarker || batch.BaseOffset > Next || batch.LeaderEpoch != Epochs.At(Next))
        {
            return false;
        }

        return IsEmptyRange(batch) || (batch.BaseOffset >= _batchStartMin && batch.NextOffset <= BatchEndMax);
    }
}
