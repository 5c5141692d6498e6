using System.Buffers;
using System.Numerics;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// A run of an object's blocks, in pooled memory. The cache, the request and each slice hold a reference. Its usage fields belong to the
/// cache's lock; the bytes do not change once <see cref="Done"/> has completed. Rules: docs/internals/archive.md.
/// </summary>
internal sealed class Download(ObjectLayout layout, int firstBlock, int endBlock)
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile int _endBlock = endBlock;
    private byte[] _bytes = [];
    private int _references = 2;

    public ObjectLayout Layout => layout;

    public int FirstBlock => firstBlock;

    /// <summary>Lowered to the first damaged block, so that the others can be read. A failed download covers only that one.</summary>
    public int EndBlock => _endBlock;

    public Offset Until => layout.OffsetOf(EndBlock);

    /// <summary>The size of the pool's array.</summary>
    public long MemoryBytes { get; } = MemoryFor(layout, firstBlock, endBlock);

    /// <summary>Never fails.</summary>
    public Task Done => _done.Task;

    public Exception? Failure { get; private set; }

    /// <summary>How many downloads to start after it when it is read; 0 if no reader is known to go on.</summary>
    public int ReadAhead { get; set; }

    /// <summary>When it arrived or was last read, in monotonic time.</summary>
    public long UsedMs { get; set; }

    /// <summary>The offset after the last read; <see cref="Offset.None"/> before the first.</summary>
    public Offset ReadUpTo { get; set; } = Offset.None;

    /// <summary>The page in which a reader last found the object, if any, and the object's range in it.</summary>
    public (ArchiveObject? Page, ArchiveRange Range) FoundIn { get; set; }

    public static long MemoryFor(ObjectLayout layout, int firstBlock, int endBlock) =>
        (long)BitOperations.RoundUpToPowerOf2((ulong)(layout.PositionOf(endBlock) - layout.PositionOf(firstBlock)));

    /// <summary>Downloads and checks the blocks (A11). It goes on whether or not a reader still waits (A10).</summary>
    public async Task Run(ArchiveNode node)
    {
        try
        {
            int length = PositionOf(EndBlock);
            _bytes = ArrayPool<byte>.Shared.Rent(length);
            length = await node.Store.Read(layout.Object.Key, layout.PositionOf(firstBlock), _bytes.AsMemory(0, length));
            int damaged = layout.FirstDamaged(firstBlock, EndBlock, _bytes.AsSpan(0, length));
            (_endBlock, Failure) = damaged > firstBlock ? (damaged, null) : (firstBlock + 1, layout.DamageOf(firstBlock));
        }
        catch (Exception e) when (node.IsExpected(e))
        {
            Failure = e;
        }

        UsedMs = node.NowMs;
        _done.SetResult();
        Release();
    }

    public void AddReference() => Interlocked.Increment(ref _references);

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            ArrayPool<byte>.Shared.Return(_bytes);
        }
    }

    /// <summary>
    /// Returns the batch that has an offset, and those after it that fit the limits. The slice takes over a reference of the caller.
    /// </summary>
    public LogSlice Slice(Offset from, Offset limit, int bytesMax)
    {
        int start = PositionOf(layout.BlockOf(from));
        int length = PositionOf(EndBlock);
        var skipped = new RecordBatch(_bytes.AsSpan(start));
        while (skipped.NextOffset <= from)
        {
            start += skipped.TotalBytes;
            skipped = new RecordBatch(_bytes.AsSpan(start));
        }

        int end = start;
        Offset next = from;
        var contents = default(SliceContents);
        while (end < length)
        {
            var batch = new RecordBatch(_bytes.AsSpan(end));
            if (end > start && (batch.NextOffset > limit || end + batch.TotalBytes - start > bytesMax))
            {
                break;
            }

            end += batch.TotalBytes;
            next = batch.NextOffset;
            contents.Add(isEmpty: batch.RecordsCount == 0);
        }

        return new MemorySlice(_bytes.AsMemory(start..end), next, contents, this);
    }

    private int PositionOf(int block) => (int)(layout.PositionOf(block) - layout.PositionOf(firstBlock));
}

/// <summary>Batches in memory. Disposing it releases the download that they are in, if any.</summary>
internal sealed class MemorySlice(ReadOnlyMemory<byte> batches, Offset next, SliceContents contents, Download? owner) : LogSlice
{
    private Download? _owner = owner;

    public override int Length => batches.Length;

    public override bool HasRecords => contents.HasRecords;

    public override bool HasEmptyRun => contents.HasEmptyRun;

    public override Offset BaseOffset { get; } = new RecordBatch(batches.Span).BaseOffset;

    public override Offset NextOffset => next;

    public override void CopyTo(int start, Span<byte> destination) => batches.Span.Slice(start, destination.Length).CopyTo(destination);

    public override void Dispose() => Interlocked.Exchange(ref _owner, null)?.Release();
}
