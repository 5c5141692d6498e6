using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Identifies the node that opens a data directory.</summary>
/// <param name="NodeId">The node's id. An existing directory must have the same one.</param>
/// <param name="ClusterId">The cluster, if the caller knows it; a new directory gets this one, or a new one.</param>
public sealed record DataDirectoryOptions(NodeId NodeId, ClusterId? ClusterId = null)
{
    /// <summary>Source of the ids of a new directory; simulations give their own.</summary>
    public Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <summary>The configured nodes in order; empty for a standalone node. They may differ from those at bootstrap.</summary>
    public IReadOnlyList<NodeId> Voters { get; init; } = [];

    /// <summary>True for a node that is to join a running cluster, or has done so: it never bootstraps one.</summary>
    public bool Joins { get; init; }

    internal bool IsStandalone => Voters.Count == 0 && !Joins;

    internal bool IsClusterOfOne => Voters.SequenceEqual([NodeId]) && !Joins;
}

/// <summary>The condition of the state store at startup.</summary>
public enum StateCondition
{
    /// <summary>The directory is new.</summary>
    New,

    /// <summary>The store belongs to this data directory.</summary>
    Intact,

    /// <summary>The store is empty or foreign: votes, log starts and checkpoints are lost, topic data is not (R23, R30).</summary>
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
public sealed record PartitionDirectory(string TopicDirectory, int Index, string Path)
{
    /// <summary>The 8 digits of the topic id in the directory's name.</summary>
    public string ShortTopicId => TopicDirectory[(TopicDirectory.LastIndexOf('~') + 1)..];
}

/// <summary>
/// The data directory of a node: lock, identity, and the directories of partitions.
/// <code>
///   LOCK                     held while a process uses the directory
///   meta.json                <see cref="MetaFile"/>
///   nodes.json               the members of a cluster whose nodes change, as last known; written by the broker
///   clean-shutdown           <see cref="CleanShutdownFile"/>: present after a clean shutdown, removed at start
///   deletion-clock           the time by which the last run deleted; written by the broker
///   restored.signal          created by an operator who restored all nodes, or by a copied single node; removed at start
///   journal/                 the <see cref="Journal"/> of a busy node; replayed and removed at start, removed at a clean shutdown
///   state/                   the state store
///   tables/                  materialized tables, created on first use; rebuilt from the logs if missing or damaged
///   topics/NAME~ID8/N/       partition N of a topic; NAME~ID8~deleted and N.K~deleted are being removed
/// </code>
/// </summary>
/// <remarks>
/// One instance per process. <see cref="Meta"/>, its changes, and creating and deleting partitions are thread-safe; the rest is not.
/// R-numbers in this file refer to docs/internals/replication.md.
/// Failure policy: a directory that is foreign, newer, in use or unreadable is refused with a reason and left as it is. Entries
/// that a volume has in its root, such as <c>lost+found</c> (<see cref="VolumeEntry"/>), are ignored. Nothing is ever deleted
/// because something else is missing.
/// </remarks>
public sealed partial class DataDirectory : IDisposable
{
    private const string LockName = "LOCK";
    private const string StateName = "state";
    private const string TablesName = "tables";
    private const string TopicsName = "topics";

    private static readonly byte[] DirectoryIdKey = StateKey.OfNode("directory-id"u8);

    private readonly IDisk _disk;
    private readonly IDisposable _lock;
    private readonly DataDirectoryOptions _options;
    private readonly Lock _metaGate = new(); // held while meta.json is replaced
    private readonly TopicDirectories _topics;
    private volatile MetaFile _meta;

    private DataDirectory(
        IDisk disk, string path, IDisposable fileLock, MetaFile meta, DataDirectoryOptions options, bool isNew, bool wasClean)
    {
        _disk = disk;
        _options = options;
        _lock = fileLock;
        Path = path;
        _meta = meta;
        _topics = new TopicDirectories(disk, TopicsPath);
        IsNew = isNew;
        WasCleanShutdown = wasClean;
    }

    /// <summary>The directory.</summary>
    public string Path { get; }

    /// <summary>Its identity. A change is visible once it is durable.</summary>
    public MetaFile Meta => _meta;

    /// <summary>True until <see cref="Attach"/> has finished initializing a new directory.</summary>
    public bool IsNew { get; private set; }

    /// <summary>True when the last process shut down cleanly.</summary>
    public bool WasCleanShutdown { get; }

    /// <summary>Where the state store lives.</summary>
    public string StatePath => Path + "/" + StateName;

    /// <summary>Where topics live.</summary>
    public string TopicsPath => Path + "/" + TopicsName;

    /// <summary>Takes the lock of a data directory; null while another process has it.</summary>
    public static IDisposable? TryLock(IDisk disk, string path) => disk.TryLock(path + "/" + LockName);

    /// <summary>True while a process has the lock of a data directory.</summary>
    public static bool IsInUse(IDisk disk, string path) => disk.IsLocked(path + "/" + LockName);

    /// <summary>Locks and checks a directory, or begins a new one where there is none.</summary>
    /// <returns>The directory, or an error that says file, reason and remedy.</returns>
    public static Result<DataDirectory> Open(IDisk disk, string path, DataDirectoryOptions options)
    {
        if (path.Length > 1)
        {
            path = path.TrimEnd('/');
        }

        try
        {
            CreateWithParents(disk, path);
            if (Examine(disk, path, options, out _) is { } refusal)
            {
                // Checked before locking, because the lock creates a file.
                return refusal;
            }

            IDisposable? fileLock = TryLock(disk, path);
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
            string movedTo = DirectoryTree.UnusedName(_disk, StatePath + ".damaged-", "");
            _disk.Rename(StatePath, movedTo);
            _disk.SyncDirectory(Path);
            moved = new MovedStateStore(movedTo, e.Message);
            return RocksStateStore.Open(StatePath);
        }
    }

    /// <summary>Opens the RocksDB of materialized tables. A damaged one is replaced by an empty one: the logs have all data.</summary>
    /// <exception cref="DiskException">A file operation failed.</exception>
    public ITableStore OpenTableStore()
    {
        string path = Path + "/" + TablesName;
        try
        {
            return RocksTableStore.Open(path);
        }
        catch (StateStoreDamagedException)
        {
            DirectoryTree.Delete(_disk, path, OwnFiles.IsOfRocksDb);
            return RocksTableStore.Open(path);
        }
    }

    /// <summary>
    /// Ties directory and state store to each other: completes a new directory, and checks that the store belongs to it. Removes what a
    /// crash left of deleted topics and partitions. A standalone node that is started as a cluster of one becomes that here.
    /// </summary>
    public StateCondition Attach(IStateStore state)
    {
        byte[] directoryIdBytes = Meta.DirectoryId.Value.ToByteArray(bigEndian: true);
        bool isIntact = state.Get(DirectoryIdKey) is { } stored && stored.AsSpan().SequenceEqual(directoryIdBytes);
        var batch = new StateBatch();
        if (!isIntact && !IsNew && !Meta.IsSingleNode)
        {
            // R23: the votes are lost, so the directory needs a new id. The id changes first, so a crash in between is detected again.
            AssignNewDirectoryId();
            directoryIdBytes = Meta.DirectoryId.Value.ToByteArray(bigEndian: true);
            ForgetReplicaIdentities(state, batch);
        }

        if (!isIntact && _disk.DirectoryExists(Path + "/" + TablesName))
        {
            // The record of dropped tombstones is lost, so a materialized table may have missed one.
            DirectoryTree.Delete(_disk, Path + "/" + TablesName, OwnFiles.IsOfRocksDb);
        }

        // Synced even when nothing changes: a killed process may have left votes and log starts that only the page cache knows,
        // and this start acts on what it reads.
        state.Write(batch.Put(DirectoryIdKey, directoryIdBytes), sync: true);
        _disk.CreateDirectory(TopicsPath);
        _disk.SyncDirectory(Path);
        if (IsNew)
        {
            Meta.Write(_disk, Path);
            IsNew = false;
            return StateCondition.New;
        }

        if (Meta.IsSingleNode && _options.IsClusterOfOne)
        {
            BecomeClusterOfOne();
        }
        else if (!Meta.HasChecksum)
        {
            ChangeMeta(meta => meta);
        }

        _topics.CleanUpAtStart(WasCleanShutdown);
        return isIntact ? StateCondition.Intact : StateCondition.Lost;
    }

    /// <summary>Makes the node a member of a cluster (R27); durable when it returns.</summary>
    public void Join(ClusterId cluster, IReadOnlyList<BootstrapVoter> bootstrapVoters)
    {
        Invariant.Require(!Meta.IsBootstrapped && !Meta.IsSingleNode && !IsNew);
        ChangeMeta(meta => meta with { ClusterId = cluster, BootstrapVoters = [.. bootstrapVoters] });
    }

    /// <summary>Raises the format version. Durable when it returns; cheap once it is done.</summary>
    /// <exception cref="DiskException">A file operation failed; after a full disk it can be tried again.</exception>
    public void RaiseFormatTo(int version)
    {
        if (Meta.FormatVersion >= version)
        {
            return;
        }

        lock (_metaGate)
        {
            if (Meta.FormatVersion < version)
            {
                Invariant.Require(!IsNew);
                ChangeMeta(meta => meta with { FormatVersion = version });
            }
        }
    }

    /// <summary>Name of a topic's directory.</summary>
    public static string NameOf(string topic, TopicId id) => TopicDirectories.NameOf(topic, id);

    /// <summary>Directory of a partition, whether or not it is there.</summary>
    public string PathOf(string topic, TopicId id, int partition) => _topics.PathOf(topic, id, partition);

    /// <summary>Creates the directory of a partition unless it is there; durable when it returns.</summary>
    /// <exception cref="DiskException">A file operation failed; a full disk leaves nothing that matters.</exception>
    public string CreatePartition(string topic, TopicId id, int partition)
    {
        _topics.Create([(topic, new PartitionId(id, partition))]);
        return _topics.PathOf(topic, id, partition);
    }

    /// <summary>As <see cref="CreatePartition"/>, with shared syncs. Returns those that were not there.</summary>
    public PartitionId[] CreatePartitions(IReadOnlyList<(string Topic, PartitionId Id)> partitions) => _topics.Create(partitions);

    /// <summary>
    /// Removes a topic whose deletion is committed: its state, then its name, then its files. All its logs must be closed. Durable when it
    /// returns, though a scheduler deletes the files later; an interrupted removal is finished at the next start. Does nothing for an
    /// unknown topic.
    /// </summary>
    public void DeleteTopic(string topic, TopicId id, IStateStore state, DeleteScheduler? deletions = null)
    {
        DeleteState(state, StateKey.OfTopic(id), kept: null);
        _topics.Delete(topic, id, deletions);
    }

    /// <summary>
    /// Removes the replica of a partition that has moved away (R39): its state except its identity, then its name, then its files. Its log
    /// must be closed, and its stored identity must have no voting rights. Durable when it returns, and safe to repeat.
    /// </summary>
    /// <remarks>
    /// A crash leaves the whole replica, or all its files without state as after a lost state store, or nothing. So no state is ever
    /// applied to other files than those it was written for.
    /// </remarks>
    public void DeletePartition(string topic, TopicId id, int index, IStateStore state, DeleteScheduler? deletions = null)
    {
        DeleteState(state, StateKey.OfPartition(new PartitionId(id, index)), kept: StateKind.ReplicaIdentity);
        _topics.Delete(topic, id, index, deletions);
    }

    /// <summary>Deletes a closed partition's state and renames its directory so that it is never opened. Returns the new path.</summary>
    public string MoveAside(PartitionDirectory partition, PartitionId? id, IStateStore state, Epoch recovery)
    {
        if (id is { } known)
        {
            DeleteState(state, StateKey.OfPartition(known), kept: null);
        }

        string kept = OrphanPathOf(partition, recovery);
        if (_disk.DirectoryExists(kept))
        {
            kept = DirectoryTree.UnusedName(_disk, kept + ".", "");
        }

        _disk.Rename(partition.Path, kept);
        _disk.SyncDirectory(TopicsPath + "/" + partition.TopicDirectory);
        return kept;
    }

    /// <summary>As <see cref="DeletePartition"/>, but keeps the files in a directory that is never opened. Returns its path.</summary>
    public string MoveReplicaAside(string topic, PartitionId id, IStateStore state, Epoch recovery)
    {
        DeleteState(state, StateKey.OfPartition(id), kept: StateKind.ReplicaIdentity);
        var partition = new PartitionDirectory(NameOf(topic, id.Topic), id.Index, PathOf(topic, id.Topic, id.Index));
        return MoveAside(partition, id: null, state, recovery);
    }

    /// <summary>True if this recovery has moved earlier files of a partition aside, so that the present ones are its own.</summary>
    public bool WasMovedAside(PartitionDirectory partition, Epoch recovery) => _disk.DirectoryExists(OrphanPathOf(partition, recovery));

    /// <summary>All directories of partitions, in order of name and number.</summary>
    public IReadOnlyList<PartitionDirectory> ListPartitions() => _topics.List();

    /// <summary>All directories of partitions of a data directory that need not be locked.</summary>
    public static IReadOnlyList<PartitionDirectory> ListPartitions(IDisk disk, string dataDirectory) =>
        new TopicDirectories(disk, dataDirectory + "/" + TopicsName).List();

    /// <summary>Writes the clean-shutdown marker with the bounds of these closed logs. Call last, before <see cref="Dispose"/>.</summary>
    public void MarkCleanShutdown(params IEnumerable<PartitionLog> logs) => CleanShutdownFile.Write(
        _disk,
        Path,
        from log in logs
        where log.CloseReason is null
        select new StoppedLog(log.Directory[(Path.Length + 1)..], log.Bounds.LogStart, log.Bounds.Appended, log.SegmentCount > 0));

    /// <summary>Releases the lock.</summary>
    public void Dispose() => _lock.Dispose();

    private static string OrphanPathOf(PartitionDirectory partition, Epoch recovery) => $"{partition.Path}~orphaned-{recovery}";

    private static void DeleteState(IStateStore state, byte[] prefix, StateKind? kept)
    {
        var batch = new StateBatch();
        foreach ((byte[] key, _) in state.Scan(prefix))
        {
            if (kept is null || StateKey.KindOf(key) != kept)
            {
                batch.Delete(key);
            }
        }

        if (batch.Count > 0)
        {
            state.Write(batch, sync: true);
        }
    }

    /// <summary>Replaces <c>meta.json</c>; durable before <see cref="Meta"/> shows it.</summary>
    private void ChangeMeta(Func<MetaFile, MetaFile> change)
    {
        lock (_metaGate)
        {
            MetaFile changed = change(_meta) with { HasChecksum = true };
            Invariant.RequireAtMost(_meta.FormatVersion, changed.FormatVersion);
            changed.Write(_disk, Path);
            _meta = changed;
        }
    }

    /// <summary>Makes a standalone node the only bootstrap voter of its cluster, in one write.</summary>
    private void BecomeClusterOfOne() => ChangeMeta(meta => meta with
    {
        IsSingleNode = false,
        BootstrapVoters = [new BootstrapVoter(meta.NodeId, meta.DirectoryId)],
    });
}
