using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// A copy of a partition that keeps all its records local: a whole copy of its log, and the records that came later. Immutable.
/// </summary>
/// <param name="Id">The time at which it was begun, or more if an earlier one has that id.</param>
/// <param name="Chain">Its objects.</param>
/// <param name="Keys">The keys of all objects below its prefix.</param>
internal sealed record Backup(long Id, ObjectChain Chain, IReadOnlyList<string> Keys)
{
    /// <summary>
    /// The objects up to the last one at which the backup may end (A18 in docs/internals/archive.md); null if there is none yet.
    /// </summary>
    public ObjectChain? Complete { get; private init; }

    /// <summary>Lists a partition's backups, oldest first.</summary>
    public static async Task<List<Backup>> List(ClusterStore store, ArchiveKeys keys, PartitionId partition)
    {
        string prefix = keys.Backups(partition);
        return
        [
            .. from stored in await store.List(prefix)
            let folder = stored.Key[prefix.Length..].Split('/')[0]
            let id = ArchiveKeys.NumberOf(folder)
            where id > 0 && stored.Key.StartsWith(keys.Backup(partition, id.Value), StringComparison.Ordinal)
            group stored by id.Value into objects
            orderby objects.Key
            select Of(partition, objects.Key, keys.Backup(partition, objects.Key), [.. objects]),
        ];
    }

    /// <summary>Returns the newest backup that is complete, or null.</summary>
    public static async Task<Backup?> FindNewest(ClusterStore store, ArchiveKeys keys, PartitionId partition) =>
        (await List(store, keys, partition)).FindLast(backup => backup.Complete is not null);

    /// <summary>Reads the listing of one backup.</summary>
    public static Backup Of(PartitionId partition, long id, string prefix, StoredObject[] objects)
    {
        var chain = ObjectChain.Of(partition, prefix, objects);
        Offset unbroken = chain.FirstMissing(chain.Start);
        IEnumerable<Offset> ends = objects.Select(stored => ObjectName.Parse(stored.Key.AsSpan(prefix.Length)))
            .Where(name => name is { IsPart: false } whole && whole.Next <= unbroken).Select(name => name!.Value.Next);
        ObjectChain? complete = ends.OrderDescending().Select(chain.UpTo).FirstOrDefault(upTo => upTo.FirstMissing(upTo.Start) == upTo.End);
        return new Backup(id, chain, [.. objects.Select(stored => stored.Key)]) { Complete = complete };
    }
}
