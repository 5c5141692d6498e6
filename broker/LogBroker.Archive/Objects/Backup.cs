using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// A copy of a partition that keeps all its records local: a whole copy of its log, and the records that came later. Immutable.
/// </summary>
/// <param name="Id">The time at which it was begun, or more if an earlier one has that id.</param>
/// <param name="Chain">Its objects.</param>
/// <param name="Objects">Everything below its prefix.</param>
public sealed record Backup(long Id, ObjectChain Chain, IReadOnlyList<StoredObject> Objects)
{
    /// <summary>
    /// The objects up to the last one at which the backup may end (A18 in docs/internals/archive.md); null if there is none yet.
    /// </summary>
    public ObjectChain? Complete { get; private init; }

    /// <summary>True if a leader has noted that it is of another history than the log (A7).</summary>
    public bool HasOtherHistoryNote =>
        Objects.Any(stored => stored.Key.EndsWith("/" + ArchiveKeys.OtherHistoryName, StringComparison.Ordinal));

    /// <summary>Lists a partition's backups, oldest first.</summary>
    internal static async Task<List<Backup>> List(IObjectListing store, ArchiveKeys keys, PartitionId partition)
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

    /// <summary>Returns the newest complete backup, if any, and a sentence if a missing object makes it older than it was.</summary>
    public static async Task<(Backup? Newest, string? Loss)> FindNewest(
        IObjectListing store, ArchiveKeys keys, PartitionId partition, string name)
    {
        List<Backup> all = await List(store, keys, partition);
        Backup? newest = all.FindLast(backup => backup.Complete is not null);
        IEnumerable<string> losses =
            from backup in all
            where backup.Id >= (newest?.Id ?? 0)
            from hole in backup.Chain.Holes(backup.Chain.End)
            select $"The backup of {name} lacks offsets {hole.From} to {hole.Until - 1}, so it is restored only up to offset "
                + $"{newest?.Complete!.End ?? Offset.Zero}; an object is missing below {keys.Backup(partition, backup.Id)}.";
        return (newest, losses.FirstOrDefault());
    }

    /// <summary>Reads the listing of one backup.</summary>
    internal static Backup Of(PartitionId partition, long id, string prefix, StoredObject[] objects)
    {
        var chain = ObjectChain.Of(partition, prefix, objects);
        Offset unbroken = chain.FirstMissing(chain.Start);
        IEnumerable<Offset> ends = objects.Select(stored => ObjectName.Parse(stored.Key.AsSpan(prefix.Length)))
            .Where(name => name is { IsPart: false } whole && whole.Next <= unbroken).Select(name => name!.Value.Next);
        ObjectChain? complete = ends.OrderDescending().Select(chain.UpTo).FirstOrDefault(upTo => upTo.FirstMissing(upTo.Start) == upTo.End);
        return new Backup(id, chain, objects) { Complete = complete };
    }
}
