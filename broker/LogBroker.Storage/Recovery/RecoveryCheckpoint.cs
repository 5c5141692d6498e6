using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// A past flush of one log. Everything up to it was durable, so corruption below it is damage, not a torn tail. It includes a copy of the
/// epoch markers and segment metadata. Written unsynced at group commits (<see cref="DeferredCheckpoints"/>), synced at rolls and
/// periodically, lowered and synced before a truncation. Stored in one batch with <see cref="StoredEpochs"/>; big-endian:
/// <code>
///   c  int8 version 1, int32 epoch and int64 offset of the position, int64 base of the file, int64 byte in it
///   s  int8 version 1, then per segment int64 base, bytes, largest timestamp, first and last append time (ms, -1 unknown)
/// </code>
/// </summary>
internal sealed record RecoveryCheckpoint(LogPosition Position, Offset FileBase, long FileBytes)
{
    private const byte Version = 1;
    private const int MarkBytes = 1 + 4 + 8 + 8 + 8;
    private const int SegmentBytes = 5 * 8;

    /// <summary>Epoch markers up to the position, or empty when the copy is missing.</summary>
    public LogEpochs Epochs { get; init; } = LogEpochs.None;

    /// <summary>Known segments in order of base; the last may be the active one.</summary>
    public IReadOnlyList<SegmentInfo> Segments { get; init; } = [];

    /// <summary>The stored checkpoint, or null when there is none that can be read.</summary>
    public static RecoveryCheckpoint? Load(IStateStore state, PartitionId partition)
    {
        byte[]? mark = state.Get(StateKey.Of(partition, StateKind.Checkpoint));
        byte[]? segments = state.Get(StateKey.Of(partition, StateKind.Segments));
        if (mark is not { Length: MarkBytes } || mark[0] != Version || !IsValidList(segments, SegmentBytes)
            || StoredEpochs.Load(state, partition) is not { } markers)
        {
            return null;
        }

        var position = new LogPosition(new Epoch(ReadInt32(mark, 1)), new Offset(ReadInt64(mark, 5)));
        return new RecoveryCheckpoint(position, new Offset(ReadInt64(mark, 13)), ReadInt64(mark, 21))
        {
            Epochs = markers.TruncateTo(position),
            Segments = DecodeSegments(segments),
        };
    }

    public static void StoreMark(StateBatch batch, PartitionId partition, RecoveryCheckpoint checkpoint)
    {
        var value = new byte[MarkBytes];
        value[0] = Version;
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(1), checkpoint.Position.Epoch.Value);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(5), checkpoint.Position.Offset.Value);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(13), checkpoint.FileBase.Value);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(21), checkpoint.FileBytes);
        batch.Put(StateKey.Of(partition, StateKind.Checkpoint), value);
    }

    public static void StoreSegments(StateBatch batch, PartitionId partition, IReadOnlyList<SegmentInfo> segments)
    {
        var value = new byte[1 + (segments.Count * SegmentBytes)];
        value[0] = Version;
        for (int i = 0; i < segments.Count; i++)
        {
            Span<byte> at = value.AsSpan(1 + (i * SegmentBytes));
            BinaryPrimitives.WriteInt64BigEndian(at, segments[i].Base.Value);
            BinaryPrimitives.WriteInt64BigEndian(at[8..], segments[i].Bytes);
            BinaryPrimitives.WriteInt64BigEndian(at[16..], segments[i].MaxTimestampMs);
            BinaryPrimitives.WriteInt64BigEndian(at[24..], segments[i].Times.StoredFirstMs);
            BinaryPrimitives.WriteInt64BigEndian(at[32..], segments[i].Times.StoredLastMs);
        }

        batch.Put(StateKey.Of(partition, StateKind.Segments), value);
    }

    /// <summary>Deletes the checkpoint: recovery will then scan all files.</summary>
    public static void Clear(StateBatch batch, PartitionId partition) => batch
        .Delete(StateKey.Of(partition, StateKind.Checkpoint))
        .Delete(StateKey.Of(partition, StateKind.EpochMarkers))
        .Delete(StateKey.Of(partition, StateKind.VoterSets))
        .Delete(StateKey.Of(partition, StateKind.Segments))
        .Delete(StateKey.Of(partition, StateKind.CleanedUpto))
        .Delete(StateKey.Of(partition, StateKind.TombstonesExpiry))
        .Delete(StateKey.Of(partition, StateKind.AppendTimes));

    /// <summary>Up to which offset the log is known to be compacted. 0 when that is unknown, which costs one more compaction.</summary>
    public static Offset LoadCleanedUpto(IStateStore state, PartitionId partition) => LoadOffset(state, partition, StateKind.CleanedUpto);

    public static void StoreCleanedUpto(StateBatch batch, PartitionId partition, Offset offset) =>
        StoreOffset(batch, partition, StateKind.CleanedUpto, offset);

    /// <summary>The offset after the last tombstone that compaction removed; 0 when none is known.</summary>
    public static Offset LoadTombstonesDropped(IStateStore state, PartitionId partition) =>
        LoadOffset(state, partition, StateKind.TombstonesDropped);

    public static void StoreTombstonesDropped(StateBatch batch, PartitionId partition, Offset offset) =>
        StoreOffset(batch, partition, StateKind.TombstonesDropped, offset);

    /// <summary>
    /// When the last tombstone before an offset expires, in milliseconds since 1970-01-01, 0 without one; null when that is not known.
    /// The time is valid only while the log is compacted up to exactly the returned offset.
    /// </summary>
    public static (Offset CleanedUpto, long EndMs)? LoadTombstonesExpiry(IStateStore state, PartitionId partition) =>
        state.Get(StateKey.Of(partition, StateKind.TombstonesExpiry)) is { Length: 1 + 8 + 8 } value && value[0] == Version
            ? (new Offset(ReadInt64(value, 1)), ReadInt64(value, 9))
            : null;

    public static void StoreTombstonesExpiry(StateBatch batch, PartitionId partition, Offset cleanedUpto, long endMs)
    {
        var value = new byte[1 + 8 + 8];
        value[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(1), cleanedUpto.Value);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(9), endMs);
        batch.Put(StateKey.Of(partition, StateKind.TombstonesExpiry), value);
    }

    /// <summary>The offset after the newest record that superseded others in a compaction; 0 when none did.</summary>
    public static Offset LoadSupersededUpto(IStateStore state, PartitionId partition) =>
        LoadOffset(state, partition, StateKind.SupersededUpto);

    public static void StoreSupersededUpto(StateBatch batch, PartitionId partition, Offset offset) =>
        StoreOffset(batch, partition, StateKind.SupersededUpto, offset);

    /// <summary>True if a byte of the file with this base offset lies before the checkpoint.</summary>
    public bool Covers(Offset fileBase, long position) => fileBase < FileBase || (fileBase == FileBase && position < FileBytes);

    /// <summary>The length of a segment up to the checkpoint, or null.</summary>
    public long? BytesOf(Offset baseOffset) => baseOffset == FileBase ? FileBytes : InfoOf(baseOffset)?.Bytes;

    /// <summary>The stored metadata of a segment, or null.</summary>
    public SegmentInfo? InfoOf(Offset baseOffset)
    {
        int at = IndexOf(baseOffset);
        return at < 0 ? null : Segments[at];
    }

    /// <summary>The index of a segment in the checkpoint, or -1.</summary>
    public int IndexOf(Offset baseOffset)
    {
        for (int i = 0; i < Segments.Count; i++)
        {
            if (Segments[i].Base == baseOffset)
            {
                return i;
            }
        }

        return -1;
    }

    private static Offset LoadOffset(IStateStore state, PartitionId partition, StateKind kind) =>
        state.Get(StateKey.Of(partition, kind)) is { Length: 1 + 8 } value && value[0] == Version
            ? new Offset(ReadInt64(value, 1))
            : Offset.Zero;

    private static void StoreOffset(StateBatch batch, PartitionId partition, StateKind kind, Offset offset)
    {
        var value = new byte[1 + 8];
        value[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(1), offset.Value);
        batch.Put(StateKey.Of(partition, kind), value);
    }

    private static bool IsValidList([System.Diagnostics.CodeAnalysis.NotNullWhen(true)] byte[]? value, int entryBytes) =>
        value is { Length: >= 1 } && value[0] == Version && (value.Length - 1) % entryBytes == 0;

    private static List<SegmentInfo> DecodeSegments(byte[] value)
    {
        var segments = new List<SegmentInfo>();
        for (int at = 1; at < value.Length; at += SegmentBytes)
        {
            segments.Add(new SegmentInfo(
                new Offset(ReadInt64(value, at)),
                ReadInt64(value, at + 8),
                ReadInt64(value, at + 16),
                SegmentTimes.FromStored(ReadInt64(value, at + 24), ReadInt64(value, at + 32))));
        }

        return segments;
    }

    private static int ReadInt32(byte[] value, int at) => BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(at));

    private static long ReadInt64(byte[] value, int at) => BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(at));
}

/// <summary>A segment's metadata in the state store.</summary>
internal readonly record struct SegmentInfo(Offset Base, long Bytes, long MaxTimestampMs, SegmentTimes Times);
