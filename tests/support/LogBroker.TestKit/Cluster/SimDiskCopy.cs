using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>A snapshot of a simulated node's disks. Immutable.</summary>
internal sealed record SimDiskCopy(
    SimDirectory Disk, IReadOnlyDictionary<byte[], byte[]> Store, IReadOnlyList<KeyValuePair<byte[], byte[]>> Tables)
{
    /// <summary>
    /// True if a node has durable proof that this copy is stale. No node has that for a copy taken within a second or two of its owner's
    /// shutdown, which is indistinguishable from the final state.
    /// </summary>
    public bool IsKnownToBeOld(SimNode to)
    {
        using var state = new MemoryStateStore();
        var all = new StateBatch();
        foreach ((byte[] key, byte[] value) in Store)
        {
            all.Put(key, value);
        }

        state.Write(all, sync: true);
        return DiskGeneration.Load(state, out _) is { Generation: > 0 } age && KnownDisks.ProvesStale(to.Store, age.AfterSecond);
    }
}
