using System.Buffers;
using LogBroker.Kafka;

namespace LogBroker.Coordinators;

/// <summary>
/// The record of a classic group in <c>__consumer_offsets</c>, in Kafka's layout: key version 2 and the group; the value is
/// <see cref="GroupMetadataValue"/> prefixed with its version. A null value deletes the group. Pure.
/// </summary>
internal static class ClassicRecord
{
    /// <summary>The version of its key.</summary>
    public const short KeyVersion = 2;

    private const short ValueVersion = 3;

    public static byte[] Key(string group)
    {
        var to = new GroupFieldWriter();
        to.Int16(KeyVersion);
        to.PlainString(group);
        return to.ToArray();
    }

    public static byte[] Value(GroupMetadataValue value) => Versioned.Write(value, ValueVersion);

    /// <summary>Parses a value; null if it is unreadable.</summary>
    public static GroupMetadataValue? Read(byte[] value) =>
        Versioned.Read<GroupMetadataValue>(value, GroupMetadataValue.VersionMax);
}

/// <summary>Encodes Kafka structs that are prefixed with their version, in records and classic member metadata. Pure.</summary>
internal static class Versioned
{
    public static byte[] Write(IKafkaMessage message, short version)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        writer.Int16(version);
        message.Write(ref writer, version);
        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>
    /// Null for malformed bytes. A version above <paramref name="versionMax"/> is read as that one: newer ones only add
    /// fields at the end.
    /// </summary>
    public static T? Read<T>(byte[] bytes, short versionMax)
        where T : class, IKafkaMessage<T>
    {
        try
        {
            var reader = new KafkaReader(new ReadOnlySequence<byte>(bytes));
            short version = reader.Int16();
            return version < 0 ? null : T.Read(ref reader, Math.Min(version, versionMax));
        }
        catch (KafkaFormatException)
        {
            return null;
        }
    }
}
