using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Reads copies of a replica's damaged batches from the archive (R70 in docs/internals/replication.md). A restored copy can reuse epochs,
/// so the objects count only up to a batch that has the same checksum in the replica (A7). Throws the store's failures. Not thread-safe.
/// </summary>
public sealed class ArchivedCopies(RecoveryStore store, PartitionInfo partition, ICopySource replica)
{
    private ObjectChain? _chain;
    private Offset _sameUntil = Offset.Zero;

    /// <summary>The batch that holds an offset, and some after it; empty if the archive has no intact copy.</summary>
    public async Task<ReadOnlyMemory<byte>> Read(Offset offset)
    {
        ObjectChain chain = _chain ??= await store.ListArchived(partition);
        if (chain.Find(offset) is null)
        {
            return default;
        }

        bool isSame = offset < _sameUntil || await IsSameAt(chain, Offset.Min(chain.End, replica.End) - 1) || await IsSameAt(chain, offset);
        return isSame ? await TryRead(chain, offset, _sameUntil) : default;
    }

    /// <summary>The first offset of the next object after an offset that <see cref="Read"/> had no copy of, or null.</summary>
    public Offset? NextObjectAfter(Offset offset) =>
        _chain!.Ranges.Skip(_chain.IndexAfter(offset)).Select(range => (Offset?)range.From).FirstOrDefault(from => from > offset);

    private async Task<bool> IsSameAt(ObjectChain chain, Offset offset)
    {
        byte[] own = await store.Work(() => replica.FindHeader(offset));
        byte[] stored = own.Length == 0 ? [] : await TryRead(chain, offset, offset + 1);
        if (stored.Length == 0 || BatchId.Of(new RecordBatch(stored)).IsSameAs(BatchId.Of(new RecordBatch(own))) != true)
        {
            return false;
        }

        _sameUntil = new RecordBatch(stored).NextOffset;
        return true;
    }

    private async Task<byte[]> TryRead(ObjectChain chain, Offset from, Offset limit)
    {
        try
        {
            using LogSlice slice = await store.ReadUnchanged(chain, from, limit);
            var batches = new byte[slice.Length];
            slice.CopyTo(0, batches);
            return batches;
        }
        catch (ArchiveDamageException)
        {
            return [];
        }
    }
}
