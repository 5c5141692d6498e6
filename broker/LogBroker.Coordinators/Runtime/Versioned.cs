using System.Buffers;
using LogBroker.Kafka;

namespace LogBroker.Coordinators;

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
    /// Parses a struct; null if malformed. A version above <paramref name="versionMax"/> is read as that version, because newer ones only
    /// add fields at the end.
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

    /// <summary>Parses a struct whose version the caller has checked; null if it is malformed, or if bytes are left over.</summary>
    public static T? ReadWhole<T>(ReadOnlySpan<byte> bytes)
        where T : class, IKafkaMessage<T>
    {
        try
        {
            var reader = new KafkaReader(new ReadOnlySequence<byte>(bytes.ToArray()));
            short version = reader.Int16();
            T value = T.Read(ref reader, version);
            return reader.Remaining == 0 ? value : null;
        }
        catch (KafkaFormatException)
        {
            return null;
        }
    }
}
