namespace LogBroker.Archive;

/// <summary>The trailers of recently read objects. Each is downloaded once for all readers. Thread-safe.</summary>
internal sealed class LayoutCache(ArchiveNode node)
{
    /// <summary>The first request takes this much, which is the whole trailer of nearly every object.</summary>
    private const int FirstReadBytes = 32 * 1024;
    private const int FailureHoldMs = 1_000;
    private const int IdleMs = 60_000;

    /// <summary>A trailer is not evicted this soon after its use: its reader is about to ask for the blocks.</summary>
    private const int HoldMs = 5_000;

    /// <summary>A trailer in memory is this many times its stored size.</summary>
    private const int MemoryFactor = 3;

    private readonly Dictionary<string, CacheEntry<ObjectLayout>> _entries = [];

    /// <summary>Downloads and checks an object's trailer, without the cache.</summary>
    public static async Task<ObjectLayout> Download(ClusterStore store, ArchiveObject stored)
    {
        byte[] last = await ReadLast((int)Math.Min(stored.Bytes, FirstReadBytes));
        int tailBytes = ObjectLayout.TailBytesOf(stored, last);
        return ObjectLayout.Read(stored, tailBytes <= last.Length ? last : await ReadLast(tailBytes));

        async Task<byte[]> ReadLast(int count)
        {
            var bytes = new byte[count];
            return count > 0 && await store.Read(stored.Key, stored.Bytes - count, bytes) == count
                ? bytes
                : throw ArchiveDamageException.In(stored, $"fewer than {Math.Max(1, stored.Bytes)} bytes are left");
        }
    }

    /// <summary>Returns an object's entry, and starts its download if there is none.</summary>
    public CacheEntry<ObjectLayout> Get(ArchiveObject stored)
    {
        CacheEntry<ObjectLayout> entry;
        lock (_entries)
        {
            if (_entries.TryGetValue(stored.Key, out CacheEntry<ObjectLayout>? known)
                && (known.Failure is null || node.NowMs - known.UsedMs < FailureHoldMs))
            {
                if (known.Failure is null)
                {
                    known.UsedMs = node.NowMs;
                }

                return known;
            }

            entry = _entries[stored.Key] = new CacheEntry<ObjectLayout>();
        }

        node.Env.Threads.Start(() => entry.Fill(node, _entries, () => Download(node.Store, stored)));
        return entry;
    }

    /// <summary>Frees what no reader has used for a while, and sooner if the trailers exceed an eighth of the cache's size.</summary>
    public void DropIdle()
    {
        lock (_entries)
        {
            long bytes = _entries.Values.Sum(entry => (long)(entry.Value?.TrailerBytes ?? 0) * MemoryFactor);
            long idleSinceMs = node.NowMs - (bytes > node.Settings.CacheBytesMax / 8 ? HoldMs : IdleMs);
            foreach ((string key, CacheEntry<ObjectLayout> entry) in _entries)
            {
                if (entry.Done.IsCompleted && entry.UsedMs <= idleSinceMs)
                {
                    _entries.Remove(key);
                }
            }
        }
    }
}
