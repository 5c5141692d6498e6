using Confluent.Kafka;

namespace LogBroker.Client.ConfluentSerdes;

/// <summary>One of Confluent's deserializers as one of the SDK.</summary>
internal sealed class DeserializerAdapter<T> : IDeserializer<T>
{
    private readonly Confluent.Kafka.IDeserializer<T> _deserializer;
    private readonly MessageComponentType _part;
    private readonly string _topic;

    public DeserializerAdapter(Confluent.Kafka.IDeserializer<T> deserializer, MessageComponentType part, string topic)
    {
        ArgumentNullException.ThrowIfNull(deserializer);
        ArgumentException.ThrowIfNullOrEmpty(topic);
        _deserializer = deserializer;
        _part = part;
        _topic = topic;
    }

    public T Deserialize(ReadOnlySpan<byte> bytes, bool isNull) =>
        _deserializer.Deserialize(bytes, isNull, new SerializationContext(_part, _topic, []));
}
