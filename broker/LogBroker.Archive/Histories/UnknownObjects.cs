using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Finds the objects below a cluster's prefix that no partition uses. They are never deleted (A15 in docs/internals/archive.md).
/// </summary>
public static class UnknownObjects
{
    private const int KeysMax = 1_000;

    public static async Task<ListUnknownObjectsResponse> List(ArchiveNode node)
    {
        StoredObject[] unknown = await Find(node);
        return new ListUnknownObjectsResponse
        {
            Keys = { unknown.Take(KeysMax).Select(stored => stored.Key) },
            Count = unknown.Length,
            Bytes = unknown.Sum(stored => stored.Bytes),
        };
    }

    /// <summary>True if a key ends with the name of a start marker, of an object with records, or of a note on a backup.</summary>
    internal static bool HasValidName(string key)
    {
        ReadOnlySpan<char> name = key.AsSpan(key.LastIndexOf('/') + 1);
        return ObjectName.Parse(name) is not null || ArchiveKeys.StartOf(name) is not null || name is ArchiveKeys.OtherHistoryName;
    }

    internal static async Task<StoredObject[]> Find(ArchiveNode node)
    {
        Func<string, bool> wasKnown = KnownKeys(node);
        List<StoredObject> suspects = [];
        await node.Store.List(node.Store.Keys.Root, KeyRange.All, stored =>
        {
            if (!wasKnown(stored.Key))
            {
                suspects.Add(stored);
            }

            return true;
        });

        // A topic may have been created during the listing.
        Func<string, bool> isKnown = KnownKeys(node);
        return [.. suspects.Where(stored => !isKnown(stored.Key))];
    }

    /// <summary>Returns a test for the keys that the metadata accounts for now.</summary>
    private static Func<string, bool> KnownKeys(ArchiveNode node)
    {
        ArchiveKeys keys = node.Store.Keys;
        TopicCatalog topics = node.Cluster.Hosted.Catalog;
        ILookup<TopicId, ArchiveRemoval> removed = node.Catalog.Removals.ToLookup(removal => removal.Topic);
        return IsKnown;

        bool IsKnown(string key)
        {
            string[] parts = key.Split('/');
            if (parts.Length < 5 || !Guid.TryParseExact(parts[1], "N", out Guid guid) || ArchiveKeys.NumberOf(parts[3]) is not { } index)
            {
                return false;
            }

            var id = new TopicId(guid);
            if (removed[id].Any(removal => key.StartsWith(keys.Removed(removal), StringComparison.Ordinal)))
            {
                return true; // the controller is about to delete it
            }

            if (topics.Find(id) is not { } topic || index >= topic.PartitionCount || !HasValidName(key))
            {
                return false;
            }

            var partition = new PartitionId(id, (int)index);
            return key == keys.Partition(partition, topic.Archive.Generation) + parts[^1]
                || (BackedUpPartition.HasBackups(topic) && ArchiveKeys.NumberOf(parts[4]) is { } backup
                    && key == keys.Backup(partition, backup) + parts[^1]);
        }
    }
}
