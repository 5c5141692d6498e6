using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Remembers the epoch in which a replica may have lost entries that it acknowledged (R68 in docs/internals/replication.md).
/// <code>E  i32 epoch, big-endian</code>
/// </summary>
public static class StoredDoubt
{
    /// <summary><see cref="Epoch.None"/> without a doubt.</summary>
    internal static Epoch Load(IStateStore state, PartitionId partition) =>
        state.Get(KeyOf(partition)) is { Length: sizeof(int) } value ? new Epoch(BinaryPrimitives.ReadInt32BigEndian(value)) : Epoch.None;

    /// <summary>True if a closed replica whose log ends in this epoch is in doubt, or will be when it is opened.</summary>
    public static bool Exists(IStateStore state, PartitionId partition, Epoch lastEpoch) =>
        Votes.IsInDoubt(Load(state, partition), lastEpoch) || CausesDoubt(StoredTailLoss.Load(state, partition));

    /// <summary>True if a voter that opens after this loss may lack entries that it acknowledged.</summary>
    public static bool CausesDoubt(TailLoss loss) => loss >= TailLoss.Damaged;

    /// <summary>Adds the doubt, and the move to the next epoch, to a batch that has to be written synced.</summary>
    public static void Put(StateBatch batch, PartitionId partition, Epoch current)
    {
        var value = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(value, current.Value);
        batch.Put(KeyOf(partition), value);
        HardStateStore.Put(batch, partition, new HardState(current.Next, NodeId.None, default));
    }

    internal static StateBatch Delete(StateBatch batch, PartitionId partition) => batch.Delete(KeyOf(partition));

    private static byte[] KeyOf(PartitionId partition) => StateKey.Of(partition, StateKind.EpochInDoubt);
}
