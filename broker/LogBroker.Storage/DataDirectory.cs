using System.Buffers;
using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Who opens a data directory.</summary>
/// <param name="NodeId">The node; it must be the directory's.</param>
/// <param name="ClusterId">The cluster, if the caller knows it; a new directory gets this one, or a new one.</param>
public sealed record DataDirectoryOptions(NodeId NodeId, ClusterId? ClusterId = null)
{
    /// <summary>Source of the ids of a new directory; simulations give their own.</summary>
    public Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <summary>The node ids of the cluster in order, or empty for a node alone. A formed directory demands the same ones.</summary>
    public IReadOnlyList<NodeId> Voters { get; init; } = [];
}

/// <summary>What became of the state store since the last start.</summary>
public enum StateCondition
{
    /// <summary>The directory is new.</summary>
    New,

    /// <summary>The store is the one that was written here.</summary>
    Intact,

    /// <summary>The store is empty or another one: votes, log starts and checkpoints are gone, topic data is not (R23, R30).</summary>
    Lost,
}

/// <summary>A damaged state store that was moved aside.</summary>
/// <param name="Path">Where it is now.</param>
/// <param name="Reason">What is wrong with it.</param>
public sealed record MovedStateStore(string Path, string Reason);

/// <summary>A partition's directory as found.</summary>
/// <param name="TopicDirectory">Name of the topic's directory: up to 200 characters of the topic, <c>~</c>, 8 digits of its id.</param>
/// <param name="Index">The partition.</param>
/// <param name="Path">The directory.</param>
public sealed record PartitionDirectory(string TopicDirectory, int Index, string Path);

/// <summary>
/// The data directory of a node: lock, identity, and the directories of partitions.
/// <code>
///   LOCK                     held while a process uses the directory
///   meta.json                <see cref="MetaFile"/>
///   clean-shutdown           there after an orderly end, removed at start
///   restored.signal          put there by an operator who restored the whole cluster, removed at start
///   state/                   the state store
///   tables/                  views of tables, there once one was used; made anew from the logs where it is missing or damaged
///   topics/NAME~ID8/N/       partition N of a topic; NAME~ID8~deleted is being removed
/// </code>
/// </summary>
/// <remarks>
/// Owner: one per process; members may be called from any one thread at a time.
/// Failure policy: a directory that is foreign, newer, in use or unreadable is refused with a reason and left as it is. Entries
/// that a volume has in its root, such as <c>lost+found</c> (<see cref="VolumeEntry"/>), are ignored. Nothing is ever deleted
/// because something else is missing.
/// </remarks>
public sealed partial class DataDirectory : IDisposable
{
    private const string LockName = "LOCK";
    private const string CleanName = "clean-shutdown";
    private const string StateName = "state";
    private const string TablesName = "tables";
    private const string TopicsName = "topics";
    private const string DeletedSuffix = "~deleted";

    private static readonly SearchValues<char> IdDigits = SearchValues.Create("0123456789abcdef");
    private static readonly byte[] DirectoryIdKey = StateKey.OfNode("directory-id"u8);

    private readonly IDisk _disk;
    private readonly IDisposable _lock;
    private readonly Func<Guid> _newId;

    private DataDirectory(
        IDisk disk, string path, IDisposable fileLock, MetaFile meta, Func<Guid> newId, bool isNew, bool wasClean)
    {
        _disk = disk;
        _newId = newId;
        _lock = fileLock;
        Path = path;
        Meta = meta;
        IsNew = isNew;
        WasCleanShutdown = wasClean;
    }

    /// <summary>The directory.</summary>
    public string Path { get; }

    /// <summary>Its identity.</summary>
    public MetaFile Meta { get; private set; }

    /// <summary>True until <see cref="Attach"/> has made a new directory a whole one.</summary>
    public bool IsNew { get; private set; }

    /// <summary>True when the last process ended in good order.</summary>
    public bool WasCleanShutdown { get; }

    /// <summary>Where the state store lives.</summary>
    public string StatePath => Path + "/" + StateName;

    /// <summary>Where topics live.</summary>
    public string TopicsPath => Path + "/" + TopicsName;

    /// <summary>Locks and checks a directory, or begins a new one where there is none.</summary>
    /// <returns>The directory, or an error that says file, reason and remedy.</returns>
    public static Result<DataDirectory> Open(IDisk disk, string path, DataDirectoryOptions options)
    {
        path = path.Length > 1 ? path.TrimEnd('/') : path;
        try
        {
            CreateWithParents(disk, path);
            if (Examine(disk, path, options, out _) is { } refusal)
            {
                // Looked at before the lock is taken, which makes a file.
                return refusal;
            }

            IDisposable? fileLock = disk.TryLock(path + "/" + LockName);
            if (fileLock is null)
            {
                return MetaFile.Refusal($"{path}/{LockName}: another process uses this data directory");
            }

            bool isOpen = false;
            try
            {
                Result<DataDirectory> opened = OpenLocked(disk, path, fileLock, options);
                isOpen = opened.IsOk;
                return opened;
            }
            finally
            {
                if (!isOpen)
                {
                    fileLock.Dispose();
                }
            }
        }
        catch (DiskFullException e)
        {
            return new BrokerError(ErrorCode.DiskFull, e.Message);
        }
        catch (DiskException e)
        {
            return MetaFile.Refusal($"the data directory {path} cannot be used: {e.Message}");
        }
    }

    /// <summary>Opens the RocksDB state store. A damaged one is moved aside and replaced by an empty one.</summary>
    /// <param name="moved">The damaged one and where it went, or null.</param>
    public IStateStore OpenStateStore(out MovedStateStore? moved)
    {
        moved = null;
        try
        {
            return RocksStateStore.Open(StatePath);
        }
        catch (StateStoreDamagedException e)
        {
            int number = 1;
            string movedTo;
            while (_disk.DirectoryExists(movedTo = string.Create(CultureInfo.InvariantCulture, $"{StatePath}.damaged-{number}")))
            {
                number++;
            }

            _disk.Rename(StatePath, movedTo);
            _disk.SyncDirectory(Path);
            moved = new MovedStateStore(movedTo, e.Message);
            return RocksStateStore.Open(StatePath);
        }
    }

    /// <summary>Opens the RocksDB of table views. A damaged one is replaced by an empty one: the logs have all of it.</summary>
    /// <exception cref="DiskException">The file system refused.</exception>
    public ITableStore OpenTableStore()
    {
        string path = Path + "/" + TablesName;
        try
        {
            return RocksTableStore.Open(path);
        }
        catch (StateStoreDamagedException)
        {
            DeleteTree(path);
            return RocksTableStore.Open(path);
        }
    }

    /// <summary>
    /// Ties directory and state store to each other: completes a new directory, and checks that the store belongs to it. Removes what a
    /// crash left of deleted topics.
    /// </summary>
    public StateCondition Attach(IStateStore state)
    {
        byte[] own = Meta.DirectoryId.Value.ToByteArray(bigEndian: true);
        bool isIntact = state.Get(DirectoryIdKey) is { } stored && stored.AsSpan().SequenceEqual(own);
        var batch = new StateBatch();
        if (!isIntact && !IsNew && !Meta.IsLoneVoter)
        {
            // R23: votes are gone, so this is another disk to the others; in that order, for a crash in between finds the same again.
            Meta = Meta with { DirectoryId = new DirectoryId(_newId()) };
            Meta.Write(_disk, Path);
            own = Meta.DirectoryId.Value.ToByteArray(bigEndian: true);
            ForgetReplicaIdentities(state, batch);
        }

        if (!isIntact && _disk.DirectoryExists(Path + "/" + TablesName))
        {
            // Which tombstones compaction took out is forgotten: a view may have missed one.
            DeleteTree(Path + "/" + TablesName);
        }

        // Synced even when it says nothing new: a killed process may have left votes and log starts that only the page cache knows,
        // and this start acts on what it reads.
        state.Write(batch.Put(DirectoryIdKey, own), sync: true);
        _disk.CreateDirectory(TopicsPath);
        _disk.SyncDirectory(Path);
        if (IsNew)
        {
            Meta.Write(_disk, Path);
            IsNew = false;
            return StateCondition.New;
        }

        if (!Meta.HasChecksum)
        {
            Meta = Meta with { HasChecksum = true };
            Meta.Write(_disk, Path);
        }

        foreach (DiskEntry entry in _disk.List(TopicsPath))
        {
            if (entry.IsDirectory && entry.Name.EndsWith(DeletedSuffix, StringComparison.Ordinal))
            {
                DeleteTree(TopicsPath + "/" + entry.Name);
            }
            else if (IsOfTopic(entry) && !WasCleanShutdown)
            {
                // A process that was killed may have created names here that only the page cache knows.
                _disk.SyncDirectory(TopicsPath + "/" + entry.Name);
            }
        }

        if (!WasCleanShutdown)
        {
            _disk.SyncDirectory(TopicsPath);
        }

        return isIntact ? StateCondition.Intact : StateCondition.Lost;
    }

    /// <summary>The node belongs to a cluster from now on (R27); durable when it returns.</summary>
    public void Join(ClusterId cluster, IReadOnlyList<FormedVoter> formedWith)
    {
        Invariant.Require(!Meta.IsFormed && !Meta.IsLoneVoter && !IsNew);
        Meta = Meta with { ClusterId = cluster, FormedWith = [.. formedWith] };
        Meta.Write(_disk, Path);
    }

    /// <summary>Name of a topic's directory.</summary>
    public static string NameOf(string topic, TopicId id) =>
        string.Concat(topic.AsSpan(0, Math.Min(topic.Length, Limits.TopicNameInDirectoryCharsMax)), "~", id.Short);

    /// <summary>Directory of a partition, whether or not it is there.</summary>
    public string PathOf(string topic, TopicId id, int partition) =>
        string.Create(CultureInfo.InvariantCulture, $"{TopicsPath}/{NameOf(topic, id)}/{partition}");

    /// <summary>Creates the directory of a partition unless it is there; durable when it returns.</summary>
    /// <exception cref="DiskException">The file system refused; a full disk leaves nothing that matters.</exception>
    public string CreatePartition(string topic, TopicId id, int partition)
    {
        string path = PathOf(topic, id, partition);
        if (!_disk.DirectoryExists(path))
        {
            string topicPath = TopicsPath + "/" + NameOf(topic, id);
            _disk.CreateDirectory(topicPath);
            _disk.CreateDirectory(path);
            _disk.SyncDirectory(topicPath);
            _disk.SyncDirectory(TopicsPath);
        }

        return path;
    }

    /// <summary>
    /// Removes a topic whose deletion is committed: its state, then its name, then its files. All its logs must be closed. Durable when it
    /// returns; an interrupted removal is finished at the next start. Does nothing for an unknown topic.
    /// </summary>
    public void DeleteTopic(string topic, TopicId id, IStateStore state)
    {
        var batch = new StateBatch();
        foreach ((byte[] key, _) in state.Scan(StateKey.OfTopic(id)))
        {
            batch.Delete(key);
        }

        if (batch.Count > 0)
        {
            state.Write(batch, sync: true);
        }

        string path = TopicsPath + "/" + NameOf(topic, id);
        if (_disk.DirectoryExists(path))
        {
            _disk.Rename(path, path + DeletedSuffix);
            _disk.SyncDirectory(TopicsPath);
            DeleteTree(path + DeletedSuffix);
        }
    }

    /// <summary>All directories of partitions, in order of name and number.</summary>
    public IReadOnlyList<PartitionDirectory> ListPartitions() => ListPartitions(_disk, Path);

    /// <summary>All directories of partitions of a data directory that need not be locked.</summary>
    public static IReadOnlyList<PartitionDirectory> ListPartitions(IDisk disk, string dataDirectory)
    {
        var found = new List<PartitionDirectory>();
        string topics = dataDirectory + "/" + TopicsName;
        foreach (DiskEntry topic in disk.DirectoryExists(topics) ? disk.List(topics) : [])
        {
            if (!IsOfTopic(topic))
            {
                continue;
            }

            string path = topics + "/" + topic.Name;
            found.AddRange(disk.List(path)
                .Where(e => e.IsDirectory && int.TryParse(e.Name, NumberStyles.None, CultureInfo.InvariantCulture, out _))
                .Select(e => new PartitionDirectory(
                    topic.Name, int.Parse(e.Name, NumberStyles.None, CultureInfo.InvariantCulture), path + "/" + e.Name))
                .OrderBy(p => p.Index));
        }

        return found;
    }

    /// <summary>Notes that everything was closed in good order. Call last, before <see cref="Dispose"/>.</summary>
    public void MarkCleanShutdown()
    {
        string path = Path + "/" + CleanName;
        _disk.DeleteFile(path);
        try
        {
            using IDiskFile file = _disk.Open(path, DiskAccess.CreateNew);
            file.Sync();
        }
        catch (DiskFullException)
        {
            return; // the next start looks closer than it would have to
        }

        _disk.SyncDirectory(Path);
    }

    /// <summary>Gives the lock back.</summary>
    public void Dispose() => _lock.Dispose();

    /// <summary>True for <c>NAME~ID8</c>. Volumes and storage boxes put directories of their own beside them.</summary>
    private static bool IsOfTopic(DiskEntry entry) =>
        entry.IsDirectory && entry.Name.Length > 9 && entry.Name[^9] == '~' && !entry.Name.AsSpan()[^8..].ContainsAnyExcept(IdDigits);

    /// <summary>
    /// Removes a directory. If the volume itself has put something into it (an open file on NFS, the index of a storage box), it stays and
    /// the next start tries again.
    /// </summary>
    private void DeleteTree(string path)
    {
        foreach (DiskEntry entry in _disk.List(path).Where(e => !VolumeEntry.IsKnown(e.Name)))
        {
            if (entry.IsDirectory)
            {
                DeleteTree(path + "/" + entry.Name);
            }
            else
            {
                _disk.DeleteFile(path + "/" + entry.Name);
            }
        }

        try
        {
            _disk.DeleteDirectory(path);
        }
        catch (DiskFailedException e) when (e.Errno == LinuxErrno.Enotempty)
        {
            // What the volume has in it keeps it.
        }
    }
}
