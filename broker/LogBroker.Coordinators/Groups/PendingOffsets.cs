using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>An offset that an open transaction has stored. It takes effect only if the transaction commits.</summary>
/// <param name="Partition">The partition that the group reads.</param>
/// <param name="Producer">The transaction's producer.</param>
/// <param name="Order">A sequence number that orders the pending offsets of the partition.</param>
/// <param name="Entry">The offset.</param>
internal sealed record PendingOffset(TopicPartition Partition, ProducerIdentity Producer, long Order, CommittedEntry Entry)
{
    /// <summary>Chosen far above Kafka's own key versions. Kafka's tools skip records whose key version they do not know.</summary>
    public const short KeyVersion = 100;

    private const int HeaderBytes = 2 + 2 + 8;

    /// <summary>The key of an <see cref="OffsetRecord"/> with another version, then the int64 producer id.</summary>
    public static byte[] Key(string group, TopicPartition partition, ProducerId producer)
    {
        byte[] key = [.. OffsetRecord.Key(group, partition), .. new byte[8]];
        BinaryPrimitives.WriteInt16BigEndian(key, KeyVersion);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(^8), producer.Value);
        return key;
    }

    /// <summary>Parses a record with <see cref="KeyVersion"/>; null if it is unreadable.</summary>
    public static PendingOffset? Read(byte[] key, byte[] value)
    {
        if (key.Length < 12 || value is not [0, 0, ..] || value.Length < HeaderBytes)
        {
            return null;
        }

        byte[] offsetKey = key[..^8];
        BinaryPrimitives.WriteInt16BigEndian(offsetKey, OffsetRecord.KeyVersion);
        var producer = new ProducerIdentity(
            new ProducerId(BinaryPrimitives.ReadInt64BigEndian(key.AsSpan(^8))), BinaryPrimitives.ReadInt16BigEndian(value.AsSpan(2)));
        return OffsetRecord.PartitionOf(offsetKey) is { } partition && OffsetRecord.Read(value.AsSpan(HeaderBytes)) is { } entry
            ? new PendingOffset(partition, producer, BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(4)), entry)
            : null;
    }

    /// <summary>The value is int16 version 0, int16 producer epoch, int64 order, then the value of an <see cref="OffsetRecord"/>.</summary>
    public RecordToWrite Record(string group)
    {
        byte[] value = [.. new byte[HeaderBytes], .. OffsetRecord.Value(Entry)];
        BinaryPrimitives.WriteInt16BigEndian(value.AsSpan(2), Producer.Epoch);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(4), Order);
        return new RecordToWrite(Key(group, Partition, Producer.Id), value);
    }

    public RecordToWrite Tombstone(string group) => new(Key(group, Partition, Producer.Id), null);
}

/// <summary>A group's offsets in open transactions, including uncommitted writes. Used only from the partition's loop.</summary>
internal sealed class PendingOffsets
{
    private readonly Dictionary<TopicPartition, List<PendingOffset>> _byPartition = [];

    public bool IsEmpty => _byPartition.Count == 0;

    /// <summary>Counts pending offsets whose removal is not committed yet. Until it is, the group's offsets are out of date.</summary>
    public int UncommittedRemovals { get; set; }

    public IEnumerable<TopicPartition> Partitions => _byPartition.Keys;

    public IEnumerable<PendingOffset> All => _byPartition.Values.SelectMany(static offsets => offsets);

    public IReadOnlyList<PendingOffset> Of(TopicPartition partition) =>
        _byPartition.GetValueOrDefault(partition) ?? (IReadOnlyList<PendingOffset>)[];

    public long NextOrder(TopicPartition partition) => Of(partition).Select(static o => o.Order).DefaultIfEmpty().Max() + 1;

    /// <summary>Adds an offset, replacing its producer's earlier one for the partition.</summary>
    public void Put(PendingOffset offset)
    {
        _byPartition.TryAdd(offset.Partition, []);
        _byPartition[offset.Partition].RemoveAll(o => o.Producer.Id == offset.Producer.Id);
        _byPartition[offset.Partition].Add(offset);
    }

    public void Remove(PendingOffset offset)
    {
        if (_byPartition.TryGetValue(offset.Partition, out List<PendingOffset>? offsets) && offsets.Remove(offset) && offsets.Count == 0)
        {
            _byPartition.Remove(offset.Partition);
        }
    }
}
