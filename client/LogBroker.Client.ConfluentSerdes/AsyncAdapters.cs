using System.Buffers;
using Confluent.Kafka;
using Confluent.Kafka.SyncOverAsync;

namespace LogBroker.Client.ConfluentSerdes;

/// <summary>An asynchronous deserializer for one topic. It blocks only for a caller that uses the synchronous interface.</summary>
internal sealed class AsyncDeserializerAdapter<T>(IAsyncDeserializer<T> deserializer, MessageComponentType part, string topic)
    : IRecordDeserializer<T>
{
    private readonly DeserializerAdapter<T> _blocking =
        new((deserializer ?? throw new ArgumentNullException(nameof(deserializer))).AsSyncOverAsync(), part, topic);

    public T Deserialize(ReadOnlySpan<byte> bytes, bool isNull) => _blocking.Deserialize(bytes, isNull);

    public ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte>? bytes, DeserializerContext context, CancellationToken cancellationToken) =>
        ConfluentCalls.DeserializeAsync(
            deserializer, bytes, new(topic, part == MessageComponentType.Key, context.Headers), cancellationToken);
}

/// <summary>Both directions, for the keys and values of any topic.</summary>
internal sealed class AsyncSerdeAdapter<T>(IAsyncSerializer<T> serializer, IAsyncDeserializer<T> deserializer) : IRecordSerde<T>
{
    public ValueTask<bool> SerializeAsync(
        T value, IBufferWriter<byte> output, SerializerContext context, CancellationToken cancellationToken) =>
        ConfluentCalls.SerializeAsync(serializer, value, output, context, cancellationToken);

    public ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte>? bytes, DeserializerContext context, CancellationToken cancellationToken) =>
        ConfluentCalls.DeserializeAsync(deserializer, bytes, context, cancellationToken);
}
