using System.Runtime.ExceptionServices;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Reads batches from objects through the node's caches, and reads ahead. Thread-safe. Rules: docs/internals/archive.md.</summary>
public sealed class ChainReader(ArchiveNode node)
{
    /// <summary>The downloads that are kept ahead of a reader, once it has shown that it goes on.</summary>
    private const int ReadAheadMax = 16;
    private const int TrailersAhead = 8;

    /// <summary>The least that a read downloads, in blocks, unless it has a limit or is only announced.</summary>
    private const int BlocksMin = 4;
    private const int NoRoomRetryMs = 20;

    private readonly PageCache _pages = new(node);
    private readonly LayoutCache _layouts = new(node);
    private readonly DownloadCache _downloads = new(node);
    private volatile Task _retry = Task.CompletedTask;

    internal long CachedBytes => _downloads.Bytes;

    /// <summary>Reads at least one batch without waiting. Later batches end at the limit. Exactly one part of the result is set.</summary>
    internal (LogSlice? Slice, Exception? Failure, Task? Pending) TryRead(
        ObjectChain chain, Offset from, Offset limit, int bytesMax, bool skipsAborted)
    {
        ArchiveObject? page = PageOf(chain, from);
        (ArchiveRange? found, Exception? pageFailure, Task? pagePending) =
            page is not null && _downloads.FindRange(page, from) is { } known ? (known, null, null) : TryLocate(chain, from, limit);
        if (found is not { } range)
        {
            return (null, pageFailure, pagePending);
        }

        if (range.Object.IsGap)
        {
            return (GapOf(range, from), null, null);
        }

        CacheEntry<ObjectLayout> entry = _layouts.Get(range.Object);
        if (!entry.Done.IsCompleted || entry.Value is not { } layout)
        {
            return entry.Failure is { } failure ? (null, failure, null) : (null, null, entry.Done);
        }

        int block = layout.BlockOf(from);
        long bytesMin = (long)(bytesMax == 0 ? 1 : BlocksMin) * node.Settings.BlockBytes;
        long bytes = Math.Min(Math.Max(bytesMax, bytesMin), node.Settings.DownloadBytesMax);
        Offset until = Offset.Min(limit, range.Until);
        if (_downloads.Get(layout, block, layout.EndOfRun(block, bytes, until), readAhead: 0) is not { } download)
        {
            return (null, null, Retry());
        }

        _downloads.OnFoundIn(download, page, range);
        if (!download.Done.IsCompleted || download.Failure is not null || block >= download.EndBlock)
        {
            download.Release();
            return download.Failure is { } failure ? (null, failure, null) : (null, null, download.Done);
        }

        LogSlice slice = download.Slice(from, until, bytesMax);
        if (bytesMax == 0)
        {
            _downloads.OnRead(download, from);
            return (slice, null, null);
        }

        _downloads.OnRead(download, slice.NextOffset >= limit && limit >= download.Layout.OffsetOf(download.EndBlock - 1)
            ? download.Until
            : slice.NextOffset);
        ReadAhead(chain, download, slice.NextOffset, limit);
        return (skipsAborted ? WithoutAborted(slice, layout) : slice, null, null);
    }

    /// <summary>Like <see cref="TryRead"/>, but waits, and throws failures.</summary>
    public async Task<LogSlice> Read(ObjectChain chain, Offset from, Offset limit, int bytesMax, bool skipsAborted)
    {
        while (true)
        {
            (LogSlice? slice, Exception? failure, Task? pending) = TryRead(chain, from, limit, bytesMax, skipsAborted);
            if (failure is not null)
            {
                ExceptionDispatchInfo.Throw(failure);
            }

            if (slice is not null)
            {
                return slice;
            }

            await pending!;
        }
    }

    /// <summary>Returns the objects of a page's range, or throws.</summary>
    internal async Task<ObjectChain> Open(ArchiveRange page)
    {
        CacheEntry<ObjectChain>? entry;
        while ((entry = _pages.Get(page.Object)) is null)
        {
            await Retry();
        }

        await entry.Done;
        return entry.ValueOrThrow().From(page.From);
    }

    /// <summary>Returns the range that has an offset, which is never that of a page; or null. Throws the store's failures.</summary>
    internal async Task<ArchiveRange?> Find(ObjectChain chain, Offset offset)
    {
        ArchiveRange? range = chain.Find(offset);
        return range is { Object.IsPage: true } page ? (await Open(page)).Find(offset) : range;
    }

    /// <summary>Returns an object's trailer, or throws.</summary>
    internal async Task<ObjectLayout> LayoutOf(ArchiveObject stored)
    {
        CacheEntry<ObjectLayout> entry = _layouts.Get(stored);
        await entry.Done;
        return entry.ValueOrThrow();
    }

    public void DropIdle()
    {
        _pages.DropIdle();
        _layouts.DropIdle();
        _downloads.DropIdle();
    }

    private static ArchiveObject? PageOf(ObjectChain chain, Offset offset) =>
        chain.Find(offset) is { Object: { IsPage: true } page } ? page : null;

    private static MemorySlice GapOf(ArchiveRange range, Offset from)
    {
        var batch = new byte[EmptyBatch.Bytes];
        Offset next = from + Math.Min(range.Until - from, EmptyBatch.SpanMax);
        EmptyBatch.Write(batch, range.Object.Name.LastEpoch, from, next);
        return new MemorySlice(batch, next, contents: default, owner: null);
    }

    private static LogSlice WithoutAborted(LogSlice slice, ObjectLayout layout) => layout.Aborted.IsEmpty
        ? slice
        : (StableLog.WithoutTransactions with { Aborted = layout.Aborted }).WithoutAborted(slice);

    private Task Retry() => _retry.IsCompleted ? _retry = node.Delay(NoRoomRetryMs) : _retry;

    /// <summary>Returns the objects of the page that has an offset, or else the chain. Exactly one part of the result is set.</summary>
    private (ObjectChain? Objects, Exception? Failure, Task? Pending) TryOpen(ObjectChain chain, Offset offset)
    {
        if (PageOf(chain, offset) is not { } page)
        {
            return (chain, null, null);
        }

        if (_pages.Get(page) is not { } entry)
        {
            return (null, null, Retry());
        }

        return entry.Done.IsCompleted ? (entry.Value, entry.Failure, null) : (null, null, entry.Done);
    }

    /// <summary>Returns the object's range that has an offset. Exactly one part of the result is set.</summary>
    private (ArchiveRange? Range, Exception? Failure, Task? Pending) TryLocate(ObjectChain chain, Offset from, Offset limit)
    {
        (ObjectChain? objects, Exception? failure, Task? pending) = TryOpen(chain, from);
        if (objects is null)
        {
            return (null, failure, pending);
        }

        if (objects.Find(from) is { } range)
        {
            return (range, null, null);
        }

        int next = objects.IndexAfter(from);
        Offset holeEnd = next < objects.Ranges.Count ? objects.Ranges[next].From : chain.Find(from)?.Until ?? limit;
        return (null, ArchiveDamageException.Hole(from, holeEnd), null);
    }

    /// <summary>Like <see cref="Find"/>, but null while the page is being listed.</summary>
    private ArchiveRange? TryFind(ObjectChain chain, Offset offset) => TryOpen(chain, offset).Objects?.Find(offset);

    /// <summary>
    /// Starts the downloads after one that is being read. A single read starts one at most, and each download that a reader reaches
    /// doubles the number.
    /// </summary>
    private void ReadAhead(ObjectChain chain, Download current, Offset readUpTo, Offset limit)
    {
        Offset first = current.Layout.OffsetOf(current.FirstBlock);
        int count = current.ReadAhead;
        if (count <= 0)
        {
            bool isHalfRead = readUpTo - first > current.Until - readUpTo;
            count = isHalfRead ? 1 : 0;
        }

        Offset at = current.Until;

        // A reader that has to wait for a trailer begins with one download again, so trailers are fetched further ahead.
        Offset ahead = at;
        for (int i = 0; i < count && i <= TrailersAhead && ahead < limit && TryFind(chain, ahead) is { } range; i++)
        {
            if (!range.Object.IsGap)
            {
                _layouts.Get(range.Object);
            }

            ahead = range.Until;
        }

        for (int i = 0; i < count && at < limit && TryFind(chain, at) is { Object.IsGap: false } range; i++)
        {
            if (_layouts.Get(range.Object) is not { Done.IsCompleted: true, Value: { } layout })
            {
                return;
            }

            int block = layout.BlockOf(at);
            int end = layout.EndOfRun(block, node.Settings.DownloadBytesMax, Offset.Min(limit, range.Until));
            if (_downloads.Get(layout, block, end, readAhead: Math.Min(2 * count, ReadAheadMax)) is not { } next)
            {
                return;
            }

            _downloads.OnFoundIn(next, PageOf(chain, at), range);
            at = Offset.Min(next.Until, range.Until);
            next.Release();
        }
    }
}
