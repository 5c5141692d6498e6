using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Views;

/// <summary>
/// Keys and values of the table store. A checkpoint's key is <c>'m'</c>, topic id (16 bytes), partition (int32 big-endian). An entry's key
/// is <c>'e'</c>, the same two fields, and the record key, so a partition's entries are sorted by key. Pure.
/// </summary>
internal static class TableKeys
{
    private const int PartitionBytes = 1 + 16 + 4;
    private const int EntryHeadBytes = 8 + 8;
    private const int CheckpointBytes = 1 + 4 + 8 + 8 + 8 + 8;
    private const int ReplicaBytes = 16; // after the checkpoint, if it names a replica
    private const byte CheckpointVersion = 2;

    /// <summary>The prefix of all checkpoints.</summary>
    public static ReadOnlySpan<byte> Checkpoints => "m"u8;

    public static byte[] Checkpoint(PartitionId partition) => Of((byte)'m', partition, []);

    /// <summary>The prefix of a partition's entries whose record keys begin with these bytes.</summary>
    public static byte[] Entry(PartitionId partition, ReadOnlySpan<byte> key) => Of((byte)'e', partition, key);

    /// <summary>Extracts the record key from an entry key.</summary>
    public static ReadOnlyMemory<byte> RecordKeyOf(byte[] entryKey) => entryKey.AsMemory(PartitionBytes);

    /// <summary>The partition of a checkpoint key.</summary>
    public static PartitionId PartitionOf(ReadOnlySpan<byte> checkpointKey) => new(
        new TopicId(new Guid(checkpointKey.Slice(1, 16), bigEndian: true)), BinaryPrimitives.ReadInt32BigEndian(checkpointKey[17..]));

    public static int EntryValueBytes(int recordValueBytes) => EntryHeadBytes + recordValueBytes;

    public static void WriteEntryValue(Span<byte> bytes, long offset, long timestampMs, ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteInt64BigEndian(bytes, offset);
        BinaryPrimitives.WriteInt64BigEndian(bytes[8..], timestampMs);
        value.CopyTo(bytes[EntryHeadBytes..]);
    }

    public static TableRecord RecordOf(ReadOnlyMemory<byte> key, byte[] entryValue) => new(
        key,
        true,
        entryValue.AsMemory(EntryHeadBytes),
        BinaryPrimitives.ReadInt64BigEndian(entryValue),
        BinaryPrimitives.ReadInt64BigEndian(entryValue.AsSpan(8)));

    public static byte[] CheckpointValue(in TableCheckpoint checkpoint)
    {
        var bytes = new byte[CheckpointBytes + (checkpoint.Replica == default ? 0 : ReplicaBytes)];
        bytes[0] = CheckpointVersion;
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), checkpoint.Applied.Epoch.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(5), checkpoint.Applied.Offset.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(13), checkpoint.Entries);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(21), checkpoint.WrittenAtMs);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(29), checkpoint.ClearedBelowMs);
        _ = checkpoint.Replica.Value.TryWriteBytes(bytes.AsSpan(CheckpointBytes), bigEndian: true, out _); // only with a replica id
        return bytes;
    }

    /// <summary>Parses a checkpoint; null if it has another version, so that the view is rebuilt.</summary>
    public static TableCheckpoint? CheckpointOf(byte[]? value)
    {
        if (value is not { Length: CheckpointBytes or CheckpointBytes + ReplicaBytes } || value[0] != CheckpointVersion)
        {
            return null;
        }

        var applied = new LogPosition(
            new Epoch(BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(1))),
            new Offset(BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(5))));
        return new TableCheckpoint(
            applied,
            BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(13)),
            BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(21)),
            BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(29)),
            value.Length == CheckpointBytes ? default : new DirectoryId(new Guid(value.AsSpan(CheckpointBytes), bigEndian: true)));
    }

    private static byte[] Of(byte kind, PartitionId partition, ReadOnlySpan<byte> key)
    {
        var bytes = new byte[PartitionBytes + key.Length];
        bytes[0] = kind;
        partition.Topic.Value.TryWriteBytes(bytes.AsSpan(1), bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(17), partition.Index);
        key.CopyTo(bytes.AsSpan(PartitionBytes));
        return bytes;
    }
}

/// <summary>A table view's checkpoint.</summary>
/// <param name="Applied">The position after the last applied entry. (epoch, offset) identifies the same entries on every replica.</param>
/// <param name="Entries">The key count, including expired or deleted keys that are not removed yet.</param>
/// <param name="WrittenAtMs">When it was written, by the broker's clock.</param>
/// <param name="ClearedBelowMs">No record with this timestamp or a later one was removed by TTL; long.MinValue if none was.</param>
/// <param name="Replica">The directory id of a replica created by a reassignment, else none. The node may have hosted the partition before,
/// and the copied log may lack tombstones that the old view never saw.</param>
internal readonly record struct TableCheckpoint(
    LogPosition Applied, long Entries, long WrittenAtMs, long ClearedBelowMs, DirectoryId Replica = default);
