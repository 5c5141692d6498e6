using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Whether committed entries, such as a transaction's marker, are missing after a record.</summary>
public enum EndLoss
{
    None,

    /// <summary>The log may be whole, as after most crashes and restores.</summary>
    Possible,

    /// <summary>The log is known to be shorter than it was, or an operator has given up its end.</summary>
    Assumed,
}

/// <summary>
/// Remembers that a log may have lost its end, with no other replica to bring it back (T28 in docs/internals/transactions.md). It concerns
/// only the records of earlier leader epochs, so it is never deleted.
/// <code>L  u8 version = 1 | i32 PossibleBefore | i32 AssumedBefore</code>
/// </summary>
public readonly record struct LostEnd(Epoch PossibleBefore, Epoch AssumedBefore)
{
    private const byte Version = 1;
    private const int ValueBytes = 1 + 4 + 4;

    public static LostEnd Load(IStateStore state, PartitionId partition) =>
        state.Get(StateKey.Of(partition, StateKind.LostEnd)) is [Version, ..] and { Length: ValueBytes } value
            ? new LostEnd(EpochAt(value, 1), EpochAt(value, 5))
            : default;

    /// <summary>Adds a loss to a batch. No later leader of the partition may have an epoch before <paramref name="next"/>.</summary>
    public static void Put(StateBatch batch, IStateStore state, PartitionId partition, EndLoss loss, Epoch next)
    {
        LostEnd before = Load(state, partition);
        LostEnd after = loss == EndLoss.Assumed ? before with { AssumedBefore = next } : before with { PossibleBefore = next };
        var value = new byte[ValueBytes];
        value[0] = Version;
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(1), after.PossibleBefore.Value);
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(5), after.AssumedBefore.Value);
        batch.Put(StateKey.Of(partition, StateKind.LostEnd), value);
    }

    /// <summary>What may be missing after the record at an offset. Call it only while the replica leads.</summary>
    public EndLoss After(PartitionLog log, Offset offset)
    {
        Epoch written = log.Epochs.At(Offset.Max(offset, log.Bounds.LogStart));
        if (written < AssumedBefore)
        {
            return EndLoss.Assumed;
        }

        return written < PossibleBefore ? EndLoss.Possible : EndLoss.None;
    }

    private static Epoch EpochAt(byte[] value, int at) => new(BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(at)));
}
