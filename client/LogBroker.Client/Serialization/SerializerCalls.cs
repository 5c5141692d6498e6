using System.Buffers;

namespace LogBroker.Client;

/// <summary>Calls either kind of serializer or deserializer.</summary>
internal static class SerializerCalls
{
    public static ValueTask<bool> CallAsync<T>(
        this ISerializer<T> serializer, T value, IBufferWriter<byte> output, SerializerContext context, CancellationToken cancellation) =>
        serializer is IRecordSerializer<T> withContext
            ? withContext.SerializeAsync(value, output, context, cancellation)
            : new(serializer.Serialize(value, output));

    public static ValueTask<T> CallAsync<T>(
        this IDeserializer<T> deserializer, ReadOnlyMemory<byte>? bytes, DeserializerContext context, CancellationToken cancellation) =>
        deserializer is IRecordDeserializer<T> withContext
            ? withContext.DeserializeAsync(bytes, context, cancellation)
            : new(deserializer.Deserialize(bytes.GetValueOrDefault().Span, bytes is null));
}
