using System.Buffers.Binary;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>The four-byte size prefix of a request, which also reveals clients that use another protocol.</summary>
internal static class KafkaSizePrefix
{
    /// <summary>The size of the request.</summary>
    /// <exception cref="KafkaFormatException">The size is out of range; the message names the likely protocol.</exception>
    public static int SizeOf(ReadOnlySpan<byte> bytes, int bytesMax)
    {
        int size = BinaryPrimitives.ReadInt32BigEndian(bytes);
        if (size > 0 && size <= bytesMax)
        {
            return size;
        }

        string hint = bytes switch
        {
            [0x16, 0x03, ..] => "the client speaks TLS, but this port does not: set security.protocol=PLAINTEXT or SASL_PLAINTEXT",
            [(byte)'G', (byte)'E', (byte)'T', ..] or [(byte)'P', (byte)'O', (byte)'S', (byte)'T'] => "the client speaks HTTP",
            [(byte)'P', (byte)'R', (byte)'I', ..] => "the client speaks gRPC, which has a port of its own",
            _ => $"the client announced a request of {size} bytes, but 1 to {bytesMax} are allowed",
        };
        throw new KafkaFormatException(hint);
    }
}
