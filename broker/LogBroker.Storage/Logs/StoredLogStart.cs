using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The log start in the state store. It includes the leader epoch and voter sets in force at that offset, so a log without segment files
/// still has them (R31 in docs/internals/replication.md). A reset empties the log and restarts it at the leader's log start. Each line
/// shows a key's <see cref="StateKind"/> and its value, with big-endian numbers:
/// <code>
///   LogStart       int32 epoch, int64 offset, then the <see cref="VoterSets"/> of that epoch if it has any
///   MissingBefore  the same, for the last start that was stored because earlier segments were missing
///   DeletedBefore  int64 offset: the start that a deletion had stored before that
///   ResetBegun     int8 version 1; present only during a reset, and marks all existing segment files as obsolete
/// </code>
/// </summary>
internal static class StoredLogStart
{
    private const int PositionBytes = 4 + 8;

    /// <summary>The stored log start, or null when there is none that can be read.</summary>
    public static EpochMarker? Load(IStateStore state, PartitionId partition) =>
        Decode(state.Get(StateKey.Of(partition, StateKind.LogStart)));

    public static void Put(StateBatch batch, PartitionId partition, EpochMarker start) =>
        batch.Put(StateKey.Of(partition, StateKind.LogStart), Encode(start));

    /// <summary>Adds a start that passes missing segments. If they come back, they are kept.</summary>
    public static void PutAfterMissing(StateBatch batch, PartitionId partition, EpochMarker start, Offset deletedBefore)
    {
        var deleted = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(deleted, deletedBefore.Value);
        batch.Put(StateKey.Of(partition, StateKind.DeletedBefore), deleted);
        Put(batch, partition, start);
        batch.Put(StateKey.Of(partition, StateKind.MissingBefore), Encode(start));
    }

    public static Offset LoadMissingBefore(IStateStore state, PartitionId partition) =>
        Decode(state.Get(StateKey.Of(partition, StateKind.MissingBefore)))?.Start ?? Offset.Zero;

    /// <summary>The start that a deletion had stored before <see cref="LoadMissingBefore"/> replaced it.</summary>
    public static Offset LoadDeletedBefore(IStateStore state, PartitionId partition) =>
        state.Get(StateKey.Of(partition, StateKind.DeletedBefore)) is { Length: sizeof(long) } value
            ? new Offset(BinaryPrimitives.ReadInt64BigEndian(value))
            : Offset.Zero;

    /// <summary>Adds the new log start of a reset, and a flag that marks the current files as obsolete.</summary>
    public static void BeginReset(StateBatch batch, PartitionId partition, EpochMarker start)
    {
        Put(batch, partition, start);
        batch.Put(StateKey.Of(partition, StateKind.ResetBegun), [1]);
    }

    public static bool IsResetBegun(IStateStore state, PartitionId partition) =>
        state.Get(StateKey.Of(partition, StateKind.ResetBegun)) is not null;

    /// <summary>Adds the deletions that complete a reset. Call it once the old segment files are durably deleted.</summary>
    public static void EndReset(StateBatch batch, PartitionId partition) => batch
        .Delete(StateKey.Of(partition, StateKind.ResetBegun))
        .Delete(StateKey.Of(partition, StateKind.SupersededUpto));

    public static byte[] Encode(EpochMarker start)
    {
        var value = new byte[PositionBytes + (start.VoterSets?.Length ?? 0)];
        BinaryPrimitives.WriteInt32BigEndian(value, start.Epoch.Value);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(4), start.Start.Value);
        start.VoterSets?.WriteTo(value.AsSpan(PositionBytes));
        return value;
    }

    public static EpochMarker? Decode(ReadOnlySpan<byte> value)
    {
        if (value.Length < PositionBytes || !VoterSets.TryReadOptional(value[PositionBytes..], out VoterSets? voterSets))
        {
            return null;
        }

        var epoch = new Epoch(BinaryPrimitives.ReadInt32BigEndian(value));
        return new EpochMarker(epoch, new Offset(BinaryPrimitives.ReadInt64BigEndian(value[4..]))) { VoterSets = voterSets };
    }
}
