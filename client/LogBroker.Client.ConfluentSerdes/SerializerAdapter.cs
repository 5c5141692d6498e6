using System.Buffers;
using Confluent.Kafka;

namespace LogBroker.Client.ConfluentSerdes;

/// <summary>One of Confluent's serializers as one of the SDK.</summary>
internal sealed class SerializerAdapter<T> : ISerializer<T>
{
    private readonly Confluent.Kafka.ISerializer<T> _serializer;
    private readonly MessageComponentType _part;
    private readonly string _topic;

    public SerializerAdapter(Confluent.Kafka.ISerializer<T> serializer, MessageComponentType part, string topic)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        ArgumentException.ThrowIfNullOrEmpty(topic);
        _serializer = serializer;
        _part = part;
        _topic = topic;
    }

    public bool Serialize(T value, IBufferWriter<byte> output)
    {
        var headers = new Headers();
        byte[]? bytes = _serializer.Serialize(value, new SerializationContext(_part, _topic, headers));
        if (headers.Count > 0)
        {
            // Without the header, no consumer could read the record.
            throw new NotSupportedException(
                $"the serializer wrote the header {headers[0].Key}, but ForKeys and ForValues cannot add headers; use the prefix strategy "
                + "for schema ids, or adapt it with ConfluentSerde.Create");
        }

        output.Write(bytes);
        return bytes is not null;
    }
}
