using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>What the store has of a partition, which a recovery counts as one more survivor (A21 in docs/internals/archive.md).</summary>
/// <param name="Chain">The objects.</param>
/// <param name="BackupId">The backup that they form; 0 for an archived partition.</param>
public sealed record StoredLog(ObjectChain Chain, long BackupId)
{
    private const int ParallelListings = 32;

    /// <summary>The epoch of the last batch, and the offset after it. The epoch is 0 if all records were deleted.</summary>
    public LogPosition End => new(Chain.Ranges is [.., var last] ? last.Object.Name.LastEpoch : Epoch.None, Chain.End);

    /// <summary>Lists a partition; null if the store has nothing of it. Throws the store's failures.</summary>
    /// <param name="store">The store.</param>
    /// <param name="keys">The cluster.</param>
    /// <param name="catalog">Its metadata.</param>
    /// <param name="partition">The partition, as that metadata has it.</param>
    /// <param name="hasBackups">False if the cluster stores no backups.</param>
    internal static async Task<StoredLog?> Find(
        IObjectListing store, ArchiveKeys keys, ArchiveCatalog catalog, PartitionInfo partition, bool hasBackups)
    {
        if (partition.Topic.Config.IsArchived)
        {
            ObjectChain chain = await TieredListing.List(store, keys, catalog, partition.Topic, partition.Index);
            return chain.End > Offset.Zero ? new StoredLog(chain, BackupId: 0) : null;
        }

        if (!hasBackups || !BackedUpPartition.HasBackups(partition.Topic))
        {
            return null;
        }

        // Parts after the backup's last whole object count too: they have newer records, which no other copy may have.
        Backup? backup = (await Backup.List(store, keys, partition.Id)).FindLast(backup => backup.Complete is not null);
        return backup is null ? null : new StoredLog(backup.Chain.UpTo(backup.Chain.FirstMissing(backup.Chain.Start)), backup.Id);
    }

    /// <summary>Lists many partitions, a few at a time, and passes on each that the store has something of.</summary>
    public static async Task FindEach(
        IEnumerable<PartitionInfo> partitions, Func<PartitionInfo, Task<StoredLog?>> find, Func<PartitionInfo, StoredLog, Task> onFound)
    {
        foreach (PartitionInfo[] some in partitions.Chunk(ParallelListings))
        {
            StoredLog?[] found = await Waiting.All([.. some.Select(find)]);
            foreach ((PartitionInfo partition, StoredLog? stored) in some.Zip(found))
            {
                if (stored is not null)
                {
                    await onFound(partition, stored);
                }
            }
        }
    }

    /// <summary>True if a store with this end has records that a replica with that end lacks.</summary>
    public static bool IsAhead(LogPosition stored, LogPosition replica) => stored.Offset > replica.Offset || stored.Epoch > replica.Epoch;
}
