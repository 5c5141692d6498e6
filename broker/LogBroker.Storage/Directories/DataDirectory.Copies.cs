using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <content>Handles directories that were copied or restored from a backup.</content>
public sealed partial class DataDirectory
{
    private const string RestoreSignalName = "restored.signal";

    /// <summary>Creation time of the topics directory, or 0 if unknown. Only for comparison: a copy has a different one.</summary>
    public long CreationTime => _disk.CreationTimeOf(TopicsPath);

    /// <summary>True when an operator has signalled that all nodes start from backups: see <see cref="RemoveRestoreSignal"/>.</summary>
    public bool IsRestored => _disk.FileExists(Path + "/" + RestoreSignalName);

    /// <summary>Creates the restore signal in a data directory, as an operator would. Durable when it returns.</summary>
    public static void SignalRestore(IDisk disk, string path)
    {
        if (!disk.FileExists(path + "/" + RestoreSignalName))
        {
            disk.Open(path + "/" + RestoreSignalName, DiskAccess.CreateNew).Dispose();
        }

        disk.SyncDirectory(path);
    }

    /// <summary>Removes the restore signal. Call after all changes of the restore are durable.</summary>
    public void RemoveRestoreSignal()
    {
        _disk.DeleteFile(Path + "/" + RestoreSignalName);
        _disk.SyncDirectory(Path);
    }

    /// <summary>
    /// Assigns a new directory id, because the directory has lost data that it acknowledged to other nodes. Its replicas keep their data
    /// but lose their voting rights, as after a lost state store (R23 in docs/internals/replication.md). Durable on return; after a crash
    /// the next <see cref="Attach"/> sees the whole change or none.
    /// </summary>
    public void ReplaceDirectoryId(IStateStore state)
    {
        Invariant.Require(!IsNew && !Meta.IsSingleNode);
        state.Write(new StateBatch().Delete(DirectoryIdKey), sync: true);
        AssignNewDirectoryId();
        var batch = new StateBatch();
        ForgetReplicaIdentities(state, batch);
        state.Write(batch.Put(DirectoryIdKey, Meta.DirectoryId.Value.ToByteArray(bigEndian: true)), sync: true);
    }

    private void AssignNewDirectoryId() => ChangeMeta(meta => meta with { DirectoryId = new DirectoryId(_options.NewId()) });

    /// <summary>Deletes the voting rights that replicas have regained, which were valid only for the previous directory id.</summary>
    private static void ForgetReplicaIdentities(IStateStore state, StateBatch batch)
    {
        foreach ((byte[] key, _) in state.Scan(StateKey.OfPartitions()))
        {
            if (StateKey.KindOf(key) == StateKind.ReplicaIdentity)
            {
                batch.Delete(key);
            }
        }
    }
}
