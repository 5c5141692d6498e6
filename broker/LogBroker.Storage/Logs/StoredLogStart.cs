using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The log start in the state store. It is stored as a repeated epoch marker, so a log without files still has its epoch and voters (R31).
/// Numbers are big-endian.
/// <code>
///   l  int32 epoch, int64 offset, then the <see cref="VoterLists"/> of that epoch if it has any
///   r  int8 version 1; there while a reset is under way: all segment files are from before it
/// </code>
/// </summary>
internal static class StoredLogStart
{
    private const int PositionBytes = 4 + 8;

    /// <summary>The stored log start, or null when there is none that can be read.</summary>
    public static EpochRow? Load(IStateStore state, PartitionId partition) =>
        Decode(state.Get(StateKey.Of(partition, StateKind.LogStart)));

    public static void Put(StateBatch batch, PartitionId partition, EpochRow start) =>
        batch.Put(StateKey.Of(partition, StateKind.LogStart), Encode(start));

    /// <summary>Adds the new log start of a reset, and a flag that voids the current files.</summary>
    public static void BeginReset(StateBatch batch, PartitionId partition, EpochRow start)
    {
        Put(batch, partition, start);
        batch.Put(StateKey.Of(partition, StateKind.ResetBegun), [1]);
    }

    public static bool IsResetBegun(IStateStore state, PartitionId partition) =>
        state.Get(StateKey.Of(partition, StateKind.ResetBegun)) is not null;

    /// <summary>Adds what ends a reset, once its files are durably gone.</summary>
    public static void EndReset(StateBatch batch, PartitionId partition) => batch
        .Delete(StateKey.Of(partition, StateKind.ResetBegun))
        .Delete(StateKey.Of(partition, StateKind.SupersededUpto));

    public static byte[] Encode(EpochRow start)
    {
        var value = new byte[PositionBytes + (start.Lists?.Length ?? 0)];
        BinaryPrimitives.WriteInt32BigEndian(value, start.Epoch.Value);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(4), start.Start.Value);
        start.Lists?.WriteTo(value.AsSpan(PositionBytes));
        return value;
    }

    public static EpochRow? Decode(ReadOnlySpan<byte> value)
    {
        if (value.Length < PositionBytes || !VoterLists.TryReadOptional(value[PositionBytes..], out VoterLists? lists))
        {
            return null;
        }

        var epoch = new Epoch(BinaryPrimitives.ReadInt32BigEndian(value));
        return new EpochRow(epoch, new Offset(BinaryPrimitives.ReadInt64BigEndian(value[4..]))) { Lists = lists };
    }
}
