using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The evidence that a log has lost flushed entries at its end, weakest first. The numbers are stored.</summary>
public enum TailLoss
{
    None = 0,

    /// <summary>A valid batch followed an invalid one, which a power cut can also cause; or the node was restored from a backup.</summary>
    Possible = 1,

    /// <summary>No power cut explains the bytes that were cut, or the last file could not be read to its end.</summary>
    Damaged = 2,

    /// <summary>The journal was damaged. The log may then also end before its checkpoint.</summary>
    JournalDamaged = 3,
}

/// <summary>Keeps a <see cref="TailLoss"/> from before the log is cut until its replica is opened: <c>C  u8 loss</c>.</summary>
public static class StoredTailLoss
{
    public static TailLoss Load(IStateStore state, PartitionId partition) => Read(state.Get(KeyOf(partition)));

    public static void Delete(StateBatch batch, PartitionId partition) => batch.Delete(KeyOf(partition));

    internal static TailLoss Read(byte[]? value) => value is [var loss] ? (TailLoss)loss : TailLoss.None;

    /// <summary>Adds a loss to a batch that has to be written synced. Stronger evidence stays.</summary>
    internal static void Raise(StateBatch batch, IStateStore state, PartitionId partition, TailLoss loss) =>
        batch.Put(KeyOf(partition), [(byte)Math.Max((int)loss, (int)Load(state, partition))]);

    private static byte[] KeyOf(PartitionId partition) => StateKey.Of(partition, StateKind.TailLoss);
}
