using System.Buffers;

namespace LogBroker.Client;

/// <summary>Turns values into bytes. Must be thread-safe.</summary>
public interface ISerializer<in T>
{
    /// <summary>Writes the bytes of a value. False means null (no key, or a tombstone); then it must not have written anything.</summary>
    bool Serialize(T value, IBufferWriter<byte> output);
}

/// <summary>Turns bytes into values. Must be thread-safe.</summary>
public interface IDeserializer<out T>
{
    /// <summary>
    /// Reads a value. <paramref name="isNull"/> distinguishes null (no key, a tombstone) from empty. The bytes are valid only during the
    /// call. It may throw any exception for bytes that it does not understand; the reader adds topic, partition and offset.
    /// </summary>
    T Deserialize(ReadOnlySpan<byte> bytes, bool isNull);
}

/// <summary>A serializer and deserializer of one format.</summary>
public interface ISerde<T> : ISerializer<T>, IDeserializer<T>;
