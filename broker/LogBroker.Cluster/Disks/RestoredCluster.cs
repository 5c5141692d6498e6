using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// All nodes of a cluster begin anew from copies of different moments, and an operator says so by a file in each data directory. What the
/// copies know of each other's later moments does not count then, nor what was committed behind the earliest of them; and no epoch that any
/// of them has seen is used again, for its records would be others. The roster counts the restore, so that nodes with data from before it
/// are refused.
/// </summary>
internal static class RestoredCluster
{
    /// <summary>More elections than there are between two copies that are restored together.</summary>
    private const int EpochGap = 10_000;

    /// <summary>
    /// The number of the restore that is under way, so that a crash does not count it twice: <c>nrestoring  i32, big-endian</c>.
    /// </summary>
    private static readonly byte[] UnderWayKey = StateKey.OfNode("restoring"u8);

    /// <summary>Does what the signal asks for; whether there was one. A crash before its end does it again.</summary>
    public static bool TakeSignal(IDisk disk, DataDirectory directory, IStateStore state, ref Roster? roster)
    {
        bool isRestored = directory.IsRestored;
        if (isRestored)
        {
            int restores = state.Get(UnderWayKey) is { Length: sizeof(int) } stored
                ? BinaryPrimitives.ReadInt32BigEndian(stored)
                : (roster?.Restores ?? 0) + 1;
            BeginAnew(state, restores);
            if (roster is not null)
            {
                // The restored metadata log may end in front of this roster, and must win over it.
                roster = roster with { Version = Math.Min(roster.Version, 1), Restores = restores };
                RosterFile.Write(disk, directory, roster);
            }

            directory.RestoreDone();
        }

        if (state.Get(UnderWayKey) is not null)
        {
            state.Write(new StateBatch().Delete(UnderWayKey), sync: true);
        }

        return isRestored;
    }

    /// <summary>Adds to a batch that forgets what some partitions have derived from committed records, which may be others now.</summary>
    public static void ForgetCommitted(IStateStore state, byte[] prefix, StateBatch batch)
    {
        foreach ((byte[] key, _) in state.Scan(prefix))
        {
            StateKind? kind = StateKey.KindOf(key);
            if (kind is StateKind.HighWatermark or StateKind.ProducerSnapshot or StateKind.GroupRecord or StateKind.GroupsUpTo)
            {
                batch.Delete(key);
            }
        }
    }

    private static void BeginAnew(IStateStore state, int restores)
    {
        var number = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(number, restores);
        StateBatch batch = new StateBatch().Put(UnderWayKey, number);
        KnownDisks.Forget(state, batch);
        ForgetCommitted(state, StateKey.OfPartitions(), batch);
        foreach ((byte[] key, byte[] value) in state.Scan(StateKey.OfPartitions()))
        {
            if (StateKey.KindOf(key) == StateKind.HardState && HardStateStore.Read(value) is { } hard)
            {
                batch.Put(key, HardStateStore.ValueOf(new HardState(new Epoch(hard.Epoch.Value + EpochGap), NodeId.None, default)));
            }
        }

        state.Write(batch, sync: true);
    }
}
