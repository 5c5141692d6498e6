using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>An offset of a partition.</summary>
internal sealed record ScrubPosition(PartitionId Partition, Offset Offset);

/// <summary>
/// What scrubbing continues from after a restart. It is stored unsynced, because a loss only repeats work. Numbers are big-endian.
/// <code>
///   nscrub  u8 version = 1 | i64 time of the last complete cycle | the next position | the positions of the damage that remains
///   each position: 16 bytes topic id | i32 partition | i64 offset
/// </code>
/// </summary>
/// <param name="CompletedMs">When the last cycle ended, or else the first began; in milliseconds since 1970-01-01.</param>
/// <param name="Next">Where the cycle continues.</param>
/// <param name="Damage">Where damage was found that could not be repaired.</param>
internal sealed record StoredScrub(long CompletedMs, ScrubPosition Next, IReadOnlyList<ScrubPosition> Damage)
{
    private const byte Version = 1;
    private const int HeadBytes = 1 + 8;
    private const int PositionBytes = 16 + 4 + 8;

    private static readonly byte[] Key = StateKey.OfNode("scrub"u8);

    public static StoredScrub? Load(IStateStore state)
    {
        if (state.Get(Key) is not ([Version, ..] and { Length: >= HeadBytes + PositionBytes } value)
            || (value.Length - HeadBytes) % PositionBytes != 0)
        {
            return null;
        }

        ScrubPosition[] positions = [.. value[HeadBytes..].Chunk(PositionBytes).Select(Decode)];
        return new StoredScrub(BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(1)), positions[0], positions[1..]);
    }

    public void Store(LogEnvironment logs)
    {
        var head = new byte[HeadBytes];
        head[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(head.AsSpan(1), CompletedMs);
        logs.StoreState(new StateBatch().Put(Key, [.. head, .. Damage.Prepend(Next).SelectMany(Encode)]), "scrubbing", sync: false);
    }

    private static byte[] Encode(ScrubPosition position)
    {
        var bytes = new byte[PositionBytes];
        _ = position.Partition.Topic.Value.TryWriteBytes(bytes, bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(16), position.Partition.Index);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(20), position.Offset.Value);
        return bytes;
    }

    private static ScrubPosition Decode(byte[] bytes) => new(
        new PartitionId(new TopicId(new Guid(bytes.AsSpan(0, 16), bigEndian: true)), BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(16))),
        new Offset(BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(20))));
}
