using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Restores all nodes from backups, perhaps of different times; the operator requests it with a signal file in each data directory.
/// Discards the recorded generations of the peers and the state derived from committed records. Skips all epochs that any backup has seen,
/// because their records could now differ. The member list counts restores, so nodes with older data are rejected.
/// </summary>
public static class RestoredCluster
{
    /// <summary>More elections than there are between two backups that are restored together.</summary>
    private const int EpochGap = 10_000;

    /// <summary>Numbers the restore in progress, so that a crash does not count it twice: <c>nrestoring  i32, big-endian</c>.</summary>
    private static readonly byte[] InProgressKey = StateKey.OfNode("restoring"u8);

    /// <summary>Performs the restore if the signal file exists, and returns whether it did. Repeated after a crash.</summary>
    public static bool RestoreIfSignaled(IDisk disk, DataDirectory directory, IStateStore state, ref ClusterMembers? members)
    {
        bool isRestored = directory.IsRestored;
        if (isRestored)
        {
            int restores = state.Get(InProgressKey) is { Length: sizeof(int) } stored
                ? BinaryPrimitives.ReadInt32BigEndian(stored)
                : (members?.Restores ?? 0) + 1;
            ResetState(state, restores);
            if (members is not null)
            {
                // The restored metadata log may end before this member list's version, and must take precedence.
                members = members with { Version = Math.Min(members.Version, 1), Restores = restores };
                MembersFile.Write(disk, directory, members);
            }

            directory.RemoveRestoreSignal();
        }

        if (state.Get(InProgressKey) is not null)
        {
            state.Write(new StateBatch().Delete(InProgressKey), sync: true);
        }

        return isRestored;
    }

    /// <summary>Adds to a batch the deletion of partition state derived from committed records, which may have changed.</summary>
    public static void ForgetCommitted(IStateStore state, byte[] prefix, StateBatch batch)
    {
        foreach ((byte[] key, _) in state.Scan(prefix))
        {
            StateKind? kind = StateKey.KindOf(key);
            if (kind is StateKind.HighWatermark or StateKind.ProducerSnapshot
                or StateKind.CoordinatorRecord or StateKind.CoordinatorCheckpoint)
            {
                batch.Delete(key);
            }
        }
    }

    private static void ResetState(IStateStore state, int restores)
    {
        var number = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(number, restores);
        StateBatch batch = new StateBatch().Put(InProgressKey, number);
        KnownDisks.Forget(state, batch);
        ForgetCommitted(state, StateKey.OfPartitions(), batch);
        foreach ((byte[] key, byte[] value) in state.Scan(StateKey.OfPartitions()))
        {
            if (StateKey.KindOf(key) == StateKind.HardState && HardStateStore.Read(value) is { } hard)
            {
                var next = new Epoch(hard.Epoch.Value + EpochGap);
                batch.Put(key, HardStateStore.ValueOf(new HardState(next, NodeId.None, default)));
                LostEnd.Put(batch, state, StateKey.PartitionOf(key), EndLoss.Possible, next);
            }
        }

        state.Write(batch, sync: true);
    }
}
