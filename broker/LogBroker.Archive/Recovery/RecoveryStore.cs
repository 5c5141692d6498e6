using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// The store as a recovery reads it, without a running replica (A21 in docs/internals/archive.md). Calls throw <see cref="IOException"/>,
/// also as soon as the node is asked to stop. Stateless.
/// </summary>
public sealed class RecoveryStore(ArchiveNode node, ChainReader reader, ChangeLock changes)
{
    private static readonly TimeSpan StopCheckInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>True if the store may have records of a partition.</summary>
    public bool MayHave(PartitionInfo partition) =>
        partition.Topic.Config.IsArchived || (node.Settings.StoresBackups && BackedUpPartition.HasBackups(partition.Topic));

    /// <summary>Returns the id of the store, which must be the one that the metadata names, if it names one (A8).</summary>
    public Task<Guid> Connect(Guid? recorded)
    {
        if (recorded is { } id)
        {
            node.Store.Expect(id);
        }

        return UnlessStopping(node.Store.Connect());
    }

    /// <summary>Lists a partition; null if the store has nothing of it.</summary>
    public Task<StoredLog?> Find(ArchiveCatalog catalog, PartitionInfo partition) =>
        UnlessStopping(StoredLog.Find(node.Store, node.Store.Keys, catalog, partition, node.Settings.StoresBackups));

    /// <summary>Lists an archived partition, by this node's metadata.</summary>
    internal Task<ObjectChain> ListArchived(PartitionInfo partition) =>
        UnlessStopping(TieredListing.List(node.Store, node.Store.Keys, node.Catalog, partition.Topic, partition.Index));

    /// <summary>Reads at least one batch, as it was in the log. Later ones end at a limit.</summary>
    internal Task<LogSlice> ReadUnchanged(ObjectChain chain, Offset from, Offset limit) =>
        UnlessStopping(reader.Read(chain, from, limit, node.Settings.DownloadBytesMax, skipsAborted: false));

    /// <inheritdoc cref="ArchiveNode.Work"/>
    internal Task<T> Work<T>(Func<T> work) => node.Work(work);

    /// <summary>Lists a backup again, as far as it was found.</summary>
    public async Task<ObjectChain> ListBackup(PartitionId partition, long backupId, Offset end)
    {
        string prefix = node.Store.Keys.Backup(partition, backupId);
        ObjectChain chain = ObjectChain.Of(partition, prefix, await UnlessStopping(node.Store.List(prefix))).UpTo(end);
        return chain.FirstMissing(chain.Start) == end
            ? chain
            : throw new ArchiveException($"the backup below {prefix} no longer reaches offset {end}; put its objects back");
    }

    /// <summary>Reads at least one batch. Those of aborted transactions are empty.</summary>
    public Task<LogSlice> Read(ObjectChain chain, Offset from) =>
        UnlessStopping(reader.Read(chain, from, chain.End, node.Settings.DownloadBytesMax, skipsAborted: true));

    /// <summary>
    /// True if a log is of another history than the objects, as after an old copy. An end that was never committed does not count: it has
    /// another epoch than the objects' batch at its offset.
    /// </summary>
    /// <param name="chain">The objects.</param>
    /// <param name="log">The log, readable up to its end.</param>
    /// <param name="committed">An offset before which all its records are committed.</param>
    public async Task<bool> Contradicts(ObjectChain chain, PartitionLog log, Offset committed)
    {
        Offset commonEnd = Offset.Min(chain.End, log.Bounds.End);
        if (await BatchesAt(chain, log, commonEnd - 1) is var (stored, local) && stored.Epoch == local.Epoch)
        {
            return stored.IsSameAs(local) == false;
        }

        return await BatchesAt(chain, log, Offset.Min(commonEnd, committed) - 1) is var (storedBefore, localBefore)
            && storedBefore.IsSameAs(localBefore) == false;
    }

    /// <summary>Null unless both have the offset.</summary>
    private async Task<(BatchId Stored, BatchId Local)?> BatchesAt(ObjectChain chain, PartitionLog log, Offset offset)
    {
        if (offset < log.Bounds.LogStart || chain.Find(offset) is not { Object.IsGap: false })
        {
            return null;
        }

        using LogSlice slice = await UnlessStopping(reader.Read(chain, offset, offset + 1, bytesMax: 1, skipsAborted: false));
        return (BatchId.Of(slice), BatchId.At(log, offset));
    }

    /// <summary>A recovery holds the lock that a stop waits for, and a request to the store may hang for a minute.</summary>
    private async Task<T> UnlessStopping<T>(Task<T> call)
    {
        while (!changes.IsStopRequested)
        {
            if (await Waiting.InTime(call, StopCheckInterval, node.Self.Time))
            {
                return await call;
            }
        }

        throw new ArchiveException("the node is stopping");
    }
}
