using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>What was on the disks of a simulated node at one moment. Immutable.</summary>
internal sealed record SimDiskCopy(
    SimDirectory Disk, IReadOnlyDictionary<byte[], byte[]> Store, IReadOnlyList<KeyValuePair<byte[], byte[]>> Tables)
{
    /// <summary>
    /// True when a node has proof, durably, that whoever starts from this copy has lived on since. None has of a copy that was taken less
    /// than a second or two before its node ended: that cannot be told from the end.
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
        return DiskGeneration.Load(state, out _) is { Generation: > 0 } age && KnownDisks.Proves(to.Store, age.Later);
    }
}
