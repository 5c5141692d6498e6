using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <content>What a directory is that was copied, or restored from a copy.</content>
public sealed partial class DataDirectory
{
    private const string RestoredName = "restored.signal";

    /// <summary>When the topics' directory was made, to be compared only: a copy has another birth. 0 where that is not known.</summary>
    public long Birth => _disk.BirthOf(TopicsPath);

    /// <summary>True when an operator says that all nodes of the cluster start from copies: see <see cref="RestoreDone"/>.</summary>
    public bool IsRestored => _disk.FileExists(Path + "/" + RestoredName);

    /// <summary>Removes the signal, after everything that it asks for is durable.</summary>
    public void RestoreDone()
    {
        _disk.DeleteFile(Path + "/" + RestoredName);
        _disk.SyncDirectory(Path);
    }

    /// <summary>
    /// Makes the directory another disk for the other nodes, because it no longer has what it promised them. Its data stays, as when a
    /// state store was lost (R23). Durable when it returns; after a crash before that the next <see cref="Attach"/> finds all of it or
    /// nothing.
    /// </summary>
    public void BecomeAnother(IStateStore state)
    {
        Invariant.Require(!IsNew && !Meta.IsLoneVoter);
        state.Write(new StateBatch().Delete(DirectoryIdKey), sync: true);
        TakeNewDirectoryId();
        var batch = new StateBatch();
        ForgetReplicaIdentities(state, batch);
        state.Write(batch.Put(DirectoryIdKey, Meta.DirectoryId.Value.ToByteArray(bigEndian: true)), sync: true);
    }

    private void TakeNewDirectoryId() => ChangeMeta(meta => meta with { DirectoryId = new DirectoryId(_options.NewId()) });

    /// <summary>Forgets readmissions of replicas: they held for the disk that this directory was before.</summary>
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
