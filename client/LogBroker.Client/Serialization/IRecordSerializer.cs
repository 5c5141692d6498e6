using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The record that a key or value is written for. It is valid until the serializer's task completes.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="IsKey">True for the key, which is serialized first.</param>
/// <param name="Headers">A copy of the caller's headers. The record is written with the serializer's changes to it.</param>
public readonly record struct SerializerContext(string Topic, bool IsKey, IList<RecordHeader> Headers);

/// <summary>The record that a key or value is read from.</summary>
/// <param name="Topic">The topic; in a replay of dead letters, that of the original record.</param>
/// <param name="IsKey">True for the key.</param>
/// <param name="Headers">The headers. A table's entries have none.</param>
public readonly record struct DeserializerContext(string Topic, bool IsKey, IReadOnlyList<RecordHeader> Headers);

/// <summary>
/// A serializer that sees the topic and the headers, and may be asynchronous. Pass it wherever an <see cref="ISerializer{T}"/> is expected.
/// Records keep the order of their calls, whichever is serialized first. Must be thread-safe.
/// </summary>
public interface IRecordSerializer<in T> : ISerializer<T>
{
    /// <summary>Writes the bytes of a value. False means null; then it must not have written anything.</summary>
    /// <exception cref="SerializerUnavailableException">The producer tries again, until its delivery timeout.</exception>
    ValueTask<bool> SerializeAsync(T value, IBufferWriter<byte> output, SerializerContext context, CancellationToken cancellationToken);

    bool ISerializer<T>.Serialize(T value, IBufferWriter<byte> output) =>
        throw new NotSupportedException($"{GetType().Name} needs the record's topic and headers; call {nameof(SerializeAsync)}");
}

/// <summary>
/// A deserializer that sees the topic and the headers, and may be asynchronous. Pass it wherever an <see cref="IDeserializer{T}"/> of the
/// same type is expected. Must be thread-safe.
/// </summary>
public interface IRecordDeserializer<T> : IDeserializer<T>
{
    /// <summary>Reads a value. Null bytes are no key, or a tombstone. The bytes stay valid, so the value may keep them.</summary>
    /// <exception cref="SerializerUnavailableException">The reader tries again. Any other exception means a bad record.</exception>
    ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte>? bytes, DeserializerContext context, CancellationToken cancellationToken);

    T IDeserializer<T>.Deserialize(ReadOnlySpan<byte> bytes, bool isNull) => throw new NotSupportedException(
        $"{GetType().Name} needs the record's topic and headers; read records of {typeof(T).Name}, or call {nameof(DeserializeAsync)}");
}

/// <summary>Both directions of one format, for tables and dependency injection.</summary>
public interface IRecordSerde<T> : ISerde<T>, IRecordSerializer<T>, IRecordDeserializer<T>;

/// <summary>
/// Thrown by a serializer or deserializer when a service that it needs, such as a schema registry, is unavailable. The SDK calls it again
/// after a backoff. In a handler that costs no attempt, and makes no dead letter.
/// </summary>
public sealed class SerializerUnavailableException(string message, Exception? innerException = null) : Exception(message, innerException);
