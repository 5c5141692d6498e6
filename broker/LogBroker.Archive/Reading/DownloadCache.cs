using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>
/// The node's downloads, shared by all readers and bounded in size (A10). One that its reader is still expected to need is not evicted:
/// with more readers than room, some wait, instead of all evicting each other's data. Thread-safe. Rules: docs/internals/archive.md.
/// </summary>
internal sealed class DownloadCache(ArchiveNode node)
{
    private const int UnreadHoldMs = 10_000;
    private const int PartlyReadHoldMs = 2_000;
    private const int FailureHoldMs = 1_000;
    private const int IdleMs = 60_000;
    private const int InFlightMax = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, List<Download>> _byKey = [];
    private readonly List<Download> _all = [];
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>
    /// Returns the download that has a block, with a reference for the caller. If there is none it starts one, up to
    /// <paramref name="endBlock"/> or the next download. Null if there is no room for that now.
    /// </summary>
    /// <param name="layout">The object.</param>
    /// <param name="block">The block.</param>
    /// <param name="endBlock">The end of a new download.</param>
    /// <param name="readAhead">Above 0 if no reader waits for it. It may then use only half of the cache.</param>
    public Download? Get(ObjectLayout layout, int block, int endBlock, int readAhead)
    {
        Download started;
        lock (_lock)
        {
            List<Download> siblings = _byKey.GetValueOrDefault(layout.Object.Key) ?? [];
            if (siblings.Find(d => d.FirstBlock <= block && block < d.EndBlock) is { } found)
            {
                if (!found.Done.IsCompleted || found.Failure is null || node.NowMs - found.UsedMs < FailureHoldMs)
                {
                    found.AddReference();
                    return found;
                }

                Remove(found);
            }

            endBlock = siblings.Where(d => d.FirstBlock > block).Select(d => d.FirstBlock).Append(endBlock).Min();
            if (!TryMakeRoom(Download.MemoryFor(layout, block, endBlock), isUrgent: readAhead == 0))
            {
                return null;
            }

            started = new Download(layout, block, endBlock) { ReadAhead = readAhead };
            started.AddReference();
            siblings.Add(started);
            _byKey[layout.Object.Key] = siblings;
            _all.Add(started);
            _bytes += started.MemoryBytes;
        }

        node.Env.Threads.Start(() => started.Run(node));
        return started;
    }

    /// <summary>Notes the page in which a reader has found a download's object, if any.</summary>
    public void OnFoundIn(Download download, ArchiveObject? page, ArchiveRange range)
    {
        lock (_lock)
        {
            download.FoundIn = (page, range);
        }
    }

    /// <summary>
    /// Returns the range of a page that has an offset, if a download was found through it. The page may be evicted by now, and a reader
    /// that waited for it again would leave its download in the cache, where it keeps others waiting.
    /// </summary>
    public ArchiveRange? FindRange(ArchiveObject page, Offset offset)
    {
        lock (_lock)
        {
            foreach (Download download in _all)
            {
                (ArchiveObject? itsPage, ArchiveRange range) = download.FoundIn;
                if (ReferenceEquals(itsPage, page) && range.From <= offset && offset < range.Until)
                {
                    return range;
                }
            }

            return null;
        }
    }

    /// <summary>Notes that a download was read up to an offset.</summary>
    public void OnRead(Download download, Offset next)
    {
        lock (_lock)
        {
            download.ReadUpTo = next;
            download.UsedMs = node.NowMs;
        }
    }

    /// <summary>Frees what no reader has used for a while.</summary>
    public void DropIdle()
    {
        lock (_lock)
        {
            long nowMs = node.NowMs;
            foreach (Download idle in _all.FindAll(d => d.Done.IsCompleted && nowMs - d.UsedMs >= IdleMs))
            {
                Remove(idle);
            }
        }
    }

    private static bool IsNeeded(Download download, long nowMs) =>
        !download.Done.IsCompleted || nowMs - download.UsedMs < HoldMsOf(download);

    private static long HoldMsOf(Download download) => download switch
    {
        { Failure: not null } => FailureHoldMs,
        _ when download.ReadUpTo == Offset.None => UnreadHoldMs,
        _ when download.ReadUpTo < download.Until => PartlyReadHoldMs,
        _ => 0,
    };

    private bool TryMakeRoom(long bytes, bool isUrgent)
    {
        long nowMs = node.NowMs;
        long bytesMax = node.Settings.CacheBytesMax;
        long neededBytes = 0;
        int inFlight = 0;
        foreach (Download download in _all)
        {
            if (IsNeeded(download, nowMs))
            {
                neededBytes += download.MemoryBytes;
            }

            if (!download.Done.IsCompleted)
            {
                inFlight++;
            }
        }

        // Reading ahead alone never makes a reader wait, even for a batch that is larger than the other half of the cache.
        bool hasRoom = isUrgent
            ? inFlight < InFlightMax && (neededBytes + bytes <= bytesMax || neededBytes <= bytesMax / 2)
            : inFlight < InFlightMax / 2 && neededBytes + bytes <= bytesMax / 2;
        if (!hasRoom)
        {
            return false;
        }

        while (_bytes + bytes > bytesMax && _all.Where(d => !IsNeeded(d, nowMs)).MinBy(d => d.UsedMs) is { } oldest)
        {
            Remove(oldest);
        }

        return true;
    }

    private void Remove(Download download)
    {
        string key = download.Layout.Object.Key;
        _byKey[key].Remove(download);
        if (_byKey[key].Count == 0)
        {
            _byKey.Remove(key);
        }

        _all.Remove(download);
        _bytes -= download.MemoryBytes;
        download.Release();
    }
}
