using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Lists a store. The names alone tell what it has of a partition. Calls throw <see cref="IOException"/>.</summary>
public interface IObjectListing
{
    /// <summary>How the objects of an archived partition are summarized.</summary>
    ObjectPaging Paging { get; }

    /// <summary>See <see cref="IObjectStore.List"/>.</summary>
    Task List(string prefix, KeyRange range, Func<StoredObject, bool> take);
}

/// <summary>Listings that are short enough to keep in memory.</summary>
public static class ObjectListings
{
    /// <summary>Returns the first objects below a prefix, by default all, in order of their keys.</summary>
    public static async Task<IReadOnlyList<StoredObject>> List(
        this IObjectListing store, string prefix, KeyRange range = default, int countMax = int.MaxValue)
    {
        List<StoredObject> found = [];
        await store.List(prefix, range, stored =>
        {
            found.Add(stored);
            return found.Count < countMax;
        });
        return found;
    }

    /// <summary>Returns the objects that a page stands for, as the store has them now. Some may be gone, and others cover them.</summary>
    internal static async Task<ArchiveObject[]> List(this IObjectListing store, ArchiveObject page)
    {
        string prefix = page.Prefix.ToString();
        var range = new KeyRange(ArchiveKeys.Before(prefix, page.Name.First), page.Key);
        List<ArchiveObject> objects = [];
        foreach ((string key, long bytes) in await store.List(prefix, range))
        {
            if (ObjectName.Parse(key.AsSpan(prefix.Length)) is { } name && name.Next <= page.Until)
            {
                objects.Add(new(page.Partition, key, name, bytes) { IsInherited = page.IsInherited, IsReadOnly = page.IsReadOnly });
            }
        }

        return [.. objects];
    }
}
