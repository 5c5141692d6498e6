using Confluent.Kafka;
using Confluent.Kafka.SyncOverAsync;
using LogBroker.Protocol;

namespace LogBroker.Client.ConfluentSerdes;

/// <summary>
/// Adapts Confluent's serializers and deserializers to those of the SDK. Confluent's need the topic, and whether they work on keys or
/// values, to find their subject. An asynchronous one blocks the caller while it asks the registry, which is once per schema.
/// </summary>
public static class ConfluentSerde
{
    /// <summary>Returns a serializer for the values of a topic.</summary>
    public static ISerializer<T> ForValues<T>(this IAsyncSerializer<T> serializer, string topic) =>
        new SerializerAdapter<T>(Blocking(serializer), MessageComponentType.Value, topic);

    /// <summary>Returns a serializer for the keys of a topic.</summary>
    public static ISerializer<T> ForKeys<T>(this IAsyncSerializer<T> serializer, string topic) =>
        new SerializerAdapter<T>(Blocking(serializer), MessageComponentType.Key, topic);

    /// <summary>Returns a serializer for the values of a topic.</summary>
    public static ISerializer<T> ForValues<T>(this Confluent.Kafka.ISerializer<T> serializer, string topic) =>
        new SerializerAdapter<T>(serializer, MessageComponentType.Value, topic);

    /// <summary>Returns a serializer for the keys of a topic.</summary>
    public static ISerializer<T> ForKeys<T>(this Confluent.Kafka.ISerializer<T> serializer, string topic) =>
        new SerializerAdapter<T>(serializer, MessageComponentType.Key, topic);

    /// <summary>Returns a deserializer for the values of a topic.</summary>
    public static IDeserializer<T> ForValues<T>(this IAsyncDeserializer<T> deserializer, string topic) =>
        new DeserializerAdapter<T>(Blocking(deserializer), MessageComponentType.Value, topic);

    /// <summary>Returns a deserializer for the keys of a topic.</summary>
    public static IDeserializer<T> ForKeys<T>(this IAsyncDeserializer<T> deserializer, string topic) =>
        new DeserializerAdapter<T>(Blocking(deserializer), MessageComponentType.Key, topic);

    /// <summary>Returns a deserializer for the values of a topic.</summary>
    public static IDeserializer<T> ForValues<T>(this Confluent.Kafka.IDeserializer<T> deserializer, string topic) =>
        new DeserializerAdapter<T>(deserializer, MessageComponentType.Value, topic);

    /// <summary>Returns a deserializer for the keys of a topic.</summary>
    public static IDeserializer<T> ForKeys<T>(this Confluent.Kafka.IDeserializer<T> deserializer, string topic) =>
        new DeserializerAdapter<T>(deserializer, MessageComponentType.Key, topic);

    /// <summary>Deserializes a record's value without blocking. It passes the headers, so the schema's id may be in one.</summary>
    public static Task<T> ReadValueAsync<T>(this IAsyncDeserializer<T> deserializer, in ConsumedRecord record) =>
        ReadAsync(deserializer, record.Value, MessageComponentType.Value, record);

    /// <summary>Deserializes a record's key without blocking. It passes the headers, so the schema's id may be in one.</summary>
    public static Task<T> ReadKeyAsync<T>(this IAsyncDeserializer<T> deserializer, in ConsumedRecord record) =>
        ReadAsync(deserializer, record.Key, MessageComponentType.Key, record);

    private static Task<T> ReadAsync<T>(
        IAsyncDeserializer<T> deserializer, ReadOnlyMemory<byte>? bytes, MessageComponentType part, in ConsumedRecord record)
    {
        ArgumentNullException.ThrowIfNull(deserializer);
        var headers = new Headers();
        foreach (RecordHeader header in record.Headers)
        {
            headers.Add(header.Key, header.Value?.ToArray());
        }

        // The record's bytes may be reused before the task ends.
        return deserializer.DeserializeAsync(bytes?.ToArray(), bytes is null, new SerializationContext(part, record.Topic, headers));
    }

    private static Confluent.Kafka.ISerializer<T> Blocking<T>(IAsyncSerializer<T> serializer) =>
        (serializer ?? throw new ArgumentNullException(nameof(serializer))).AsSyncOverAsync();

    private static Confluent.Kafka.IDeserializer<T> Blocking<T>(IAsyncDeserializer<T> deserializer) =>
        (deserializer ?? throw new ArgumentNullException(nameof(deserializer))).AsSyncOverAsync();
}
