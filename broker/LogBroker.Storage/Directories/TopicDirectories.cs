using System.Buffers;
using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The directories of topics and partitions under <c>topics/</c>. Before one is deleted, it gets a name that ends in <c>~deleted</c>, so a
/// crash leaves all of it or a leftover that the next start removes. Thread-safe for different partitions.
/// </summary>
internal sealed class TopicDirectories(IDisk disk, string root)
{
    private const string DeletedSuffix = "~deleted";

    private static readonly SearchValues<char> IdDigits = SearchValues.Create("0123456789abcdef");

    private readonly Lock _gate = new(); // keeps the removal of an empty topic directory apart from its other uses
    private readonly HashSet<TopicId> _unsynced = [];

    public static string NameOf(string topic, TopicId id) =>
        string.Concat(topic.AsSpan(0, Math.Min(topic.Length, Limits.TopicNameInDirectoryCharsMax)), "~", id.Short);

    public string PathOf(string topic, TopicId id, int partition) =>
        string.Create(CultureInfo.InvariantCulture, $"{PathOf(topic, id)}/{partition}");

    /// <summary>
    /// Creates those that are missing, and returns them. The syncs come last, so a journaling file system commits them together. After a
    /// failure the next call syncs.
    /// </summary>
    public PartitionId[] Create(IReadOnlyList<(string Topic, PartitionId Id)> partitions)
    {
        lock (_gate)
        {
            (string Topic, PartitionId Id)[] missing =
                [.. partitions.Where(each => !disk.DirectoryExists(PathOf(each.Topic, each.Id.Topic, each.Id.Index)))];
            _unsynced.UnionWith(missing.Select(each => each.Id.Topic));
            (string Name, TopicId Id)[] topics =
                [.. partitions.Where(each => _unsynced.Contains(each.Id.Topic)).Select(each => (each.Topic, each.Id.Topic)).Distinct()];
            if (topics.Length == 0)
            {
                return [];
            }

            Array.ForEach(topics, topic => disk.CreateDirectory(PathOf(topic.Name, topic.Id)));
            Array.ForEach(missing, each => disk.CreateDirectory(PathOf(each.Topic, each.Id.Topic, each.Id.Index)));
            Array.ForEach(topics, topic => disk.SyncDirectory(PathOf(topic.Name, topic.Id)));
            disk.SyncDirectory(root);
            _unsynced.ExceptWith(topics.Select(topic => topic.Id));
            return Array.ConvertAll(missing, each => each.Id);
        }
    }

    public void Delete(string topic, TopicId id, DeleteScheduler? deletions)
    {
        string path = PathOf(topic, id);
        string deleted = path + DeletedSuffix;
        lock (_gate)
        {
            if (!disk.DirectoryExists(path))
            {
                return;
            }

            if (disk.DirectoryExists(deleted))
            {
                // An earlier directory of this topic remains if it had foreign files.
                deleted = DirectoryTree.UnusedName(disk, path + ".", DeletedSuffix);
            }

            disk.Rename(path, deleted);
        }

        disk.SyncDirectory(root);
        DeleteRenamed(deleted, deletions, onDeleted: null);
    }

    public void Delete(string topic, TopicId id, int partition, DeleteScheduler? deletions)
    {
        string path = PathOf(topic, id, partition);
        if (disk.DirectoryExists(path))
        {
            string deleted = DirectoryTree.UnusedName(disk, path + ".", DeletedSuffix); // an earlier replica's directory may remain
            disk.Rename(path, deleted);
            disk.SyncDirectory(PathOf(topic, id));
            DeleteRenamed(deleted, deletions, onDeleted: () => DeleteIfEmpty(PathOf(topic, id)));
        }
    }

    /// <summary>All directories of partitions, in order of name and number.</summary>
    public List<PartitionDirectory> List()
    {
        lock (_gate)
        {
            return ListPartitions();
        }
    }

    /// <summary>At startup, finishes removals that a crash interrupted, and syncs directory entries that may not be durable yet.</summary>
    public void CleanUpAtStart(bool wasCleanShutdown)
    {
        foreach (DiskEntry entry in disk.List(root))
        {
            string path = root + "/" + entry.Name;
            if (IsDeleted(entry))
            {
                DirectoryTree.Delete(disk, path, OwnFiles.IsOfTopic);
            }
            else if (IsTopicDirectory(entry))
            {
                if (!wasCleanShutdown)
                {
                    disk.SyncDirectory(path);
                }

                IReadOnlyList<DiskEntry> partitions = disk.List(path);
                foreach (DiskEntry partition in partitions.Where(IsDeleted))
                {
                    DirectoryTree.Delete(disk, path + "/" + partition.Name, OwnFiles.IsOfTopic);
                }

                if (partitions.All(IsDeleted))
                {
                    DeleteIfEmpty(path);
                }
            }
        }

        if (!wasCleanShutdown)
        {
            disk.SyncDirectory(root);
        }
    }

    /// <summary>True for <c>NAME~ID8</c>. File systems and NAS devices may put their own directories beside the topics.</summary>
    private static bool IsTopicDirectory(DiskEntry entry) =>
        entry.IsDirectory && entry.Name.Length > 9 && entry.Name[^9] == '~' && !entry.Name.AsSpan()[^8..].ContainsAnyExcept(IdDigits);

    private static bool IsDeleted(DiskEntry entry) => entry.IsDirectory && entry.Name.EndsWith(DeletedSuffix, StringComparison.Ordinal);

    private string PathOf(string topic, TopicId id) => root + "/" + NameOf(topic, id);

    private List<PartitionDirectory> ListPartitions()
    {
        var found = new List<PartitionDirectory>();
        foreach (DiskEntry topic in disk.DirectoryExists(root) ? disk.List(root) : [])
        {
            if (!IsTopicDirectory(topic))
            {
                continue;
            }

            string path = root + "/" + topic.Name;
            found.AddRange(disk.List(path)
                .Where(e => e.IsDirectory && int.TryParse(e.Name, NumberStyles.None, CultureInfo.InvariantCulture, out _))
                .Select(e => new PartitionDirectory(
                    topic.Name, int.Parse(e.Name, NumberStyles.None, CultureInfo.InvariantCulture), path + "/" + e.Name))
                .OrderBy(p => p.Index));
        }

        return found;
    }

    private void DeleteRenamed(string path, DeleteScheduler? deletions, Action? onDeleted)
    {
        if (deletions is null)
        {
            DirectoryTree.Delete(disk, path, OwnFiles.IsOfTopic);
            onDeleted?.Invoke();
        }
        else
        {
            deletions.DeleteDirectory(path, onDeleted);
        }
    }

    /// <summary>Removes the directory of a topic that has no partition on this node any more.</summary>
    private void DeleteIfEmpty(string topicPath)
    {
        lock (_gate)
        {
            if (disk.DirectoryExists(topicPath) && disk.List(topicPath).Count == 0)
            {
                DirectoryTree.Delete(disk, topicPath, OwnFiles.IsOfTopic);
            }
        }
    }
}
