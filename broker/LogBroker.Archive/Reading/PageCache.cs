namespace LogBroker.Archive;

/// <summary>
/// The objects of recently read pages (A23 in docs/internals/archive.md). Each page is listed once for all readers. A new listing of the
/// partition makes new pages, so no entry outlives the listing that it belongs to. Thread-safe.
/// </summary>
internal sealed class PageCache(ArchiveNode node)
{
    /// <summary>An object in memory, with its key.</summary>
    private const int ObjectBytes = 640;
    private const int PagesMin = 4;
    private const int FailureHoldMs = 1_000;
    private const int IdleMs = 60_000;

    private readonly Dictionary<ArchiveObject, CacheEntry<ObjectChain>> _entries = new(ReferenceEqualityComparer.Instance);

    /// <summary>The pages take an eighth of the cache's size, in addition to it.</summary>
    private long PagesMax => Math.Max(PagesMin, node.Settings.CacheBytesMax / 8 / ObjectBytes / node.Settings.Paging.PageObjects);

    /// <summary>Returns a page's entry, and starts its listing if there is none. Null if the cache is full of running listings.</summary>
    public CacheEntry<ObjectChain>? Get(ArchiveObject page)
    {
        CacheEntry<ObjectChain> entry;
        lock (_entries)
        {
            if (_entries.TryGetValue(page, out CacheEntry<ObjectChain>? known) && known.Failure is null)
            {
                known.UsedMs = node.NowMs;
                return known;
            }

            if (known is not null && node.NowMs - known.UsedMs < FailureHoldMs)
            {
                return known;
            }

            if (known is null && _entries.Count >= PagesMax && !TryEvict())
            {
                return null;
            }

            entry = _entries[page] = new CacheEntry<ObjectChain>();
        }

        node.Env.Threads.Start(() => entry.Fill(node, _entries, async () => ObjectChain.Of(await node.Store.List(page), [])));
        return entry;
    }

    /// <summary>Frees what no reader has used for a while.</summary>
    public void DropIdle()
    {
        lock (_entries)
        {
            foreach ((ArchiveObject page, CacheEntry<ObjectChain> entry) in _entries)
            {
                if (entry.Done.IsCompleted && node.NowMs - entry.UsedMs >= IdleMs)
                {
                    _entries.Remove(page);
                }
            }
        }
    }

    private bool TryEvict()
    {
        ArchiveObject? oldest = _entries.Where(entry => entry.Value.Done.IsCompleted).OrderBy(entry => entry.Value.UsedMs)
            .Select(entry => entry.Key).FirstOrDefault();
        return oldest is not null && _entries.Remove(oldest);
    }
}
