using System.Buffers;
using System.Buffers.Binary;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>
/// Names the state of one partition in one generation of a queue. The key of its head in the state topic is
/// <c>i16 version 1000 | queue | topic id | i32 partition | i64 generation</c>; the key of an item adds the item's i64 id.
/// </summary>
public readonly record struct QueueStateKey(string Queue, PartitionId Partition, long Generation)
{
    /// <summary>Far from the versions of Kafka's own records in a topic of this name.</summary>
    private const short Version = 1000;

    internal static byte[] ItemKey(byte[] headKey, long item)
    {
        var key = new byte[headKey.Length + sizeof(long)];
        headKey.CopyTo(key, 0);
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(headKey.Length), item);
        return key;
    }

    /// <summary>Parses a record's key; the item is null for a head.</summary>
    /// <exception cref="KafkaFormatException">The key is truncated, or from a later version.</exception>
    internal static (QueueStateKey Key, long? Item) Read(byte[] bytes)
    {
        var reader = new KafkaReader(new ReadOnlySequence<byte>(bytes));
        short version = reader.Int16();
        if (version != Version)
        {
            throw new KafkaFormatException($"a key has version {version}; this broker reads {Version}");
        }

        var key = new QueueStateKey(reader.String(isFlexible: false), new(new TopicId(reader.Uuid()), reader.Int32()), reader.Int64());
        return (key, reader.Remaining > 0 ? reader.Int64() : null);
    }

    internal byte[] HeadKey()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        writer.Int16(Version);
        writer.String(Queue, isFlexible: false);
        writer.Uuid(Partition.Topic.Value);
        writer.Int32(Partition.Index);
        writer.Int64(Generation);
        return bytes.WrittenSpan.ToArray();
    }
}
