using System.Buffers;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Messages as lists of fields, to check a layout without the generated codecs. An array is its count and its elements.</summary>
internal static class RawKafka
{
    public const short NullString = -1;

    /// <summary>Sends a request of a version that is not flexible, and compares all bytes of the response.</summary>
    public static async Task ExpectAsync(this KafkaConnection kafka, KafkaApi api, short version, object[] request, object[] response)
    {
        const int CorrelationId = 7;
        var header = new KafkaHeader((short)api, version, CorrelationId, "raw");
        await kafka.SendBytesAsync(KafkaConnection.FrameOf(header, new Fields(request)));
        var expected = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(expected);
        new Fields([CorrelationId, response]).Write(ref writer, version);
        Assert.Equal(Convert.ToHexString(expected.WrittenSpan), Convert.ToHexString(await kafka.ReceiveFrameAsync() ?? []));
    }

    private sealed class Fields(object[] fields) : IKafkaMessage
    {
        public void Write(ref KafkaWriter writer, short version)
        {
            foreach (object field in fields)
            {
                switch (field)
                {
                    case bool value:
                        writer.Bool(value);
                        break;
                    case sbyte value:
                        writer.Int8(value);
                        break;
                    case short value:
                        writer.Int16(value);
                        break;
                    case int value:
                        writer.Int32(value);
                        break;
                    case long value:
                        writer.Int64(value);
                        break;
                    case string value:
                        writer.String(value, isFlexible: false);
                        break;
                    default:
                        new Fields((object[])field).Write(ref writer, version);
                        break;
                }
            }
        }
    }
}
