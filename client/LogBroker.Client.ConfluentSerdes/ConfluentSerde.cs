using Confluent.Kafka;
using Confluent.Kafka.SyncOverAsync;

namespace LogBroker.Client.ConfluentSerdes;

/// <summary>
/// Adapts Confluent's serializers and deserializers to those of the SDK. Confluent's need the topic, and whether they work on keys or
/// values, to find their subject. A serializer for one topic blocks the caller while it asks the registry, which is once per schema.
/// </summary>
public static class ConfluentSerde
{
    /// <summary>
    /// Returns one format for the keys or values of any topic. It never blocks, sees the headers, and is retried while its registry is
    /// unavailable.
    /// </summary>
    public static ISerde<T> Create<T>(IAsyncSerializer<T> serializer, IAsyncDeserializer<T> deserializer)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        ArgumentNullException.ThrowIfNull(deserializer);
        return new AsyncSerdeAdapter<T>(serializer, deserializer);
    }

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
        new AsyncDeserializerAdapter<T>(deserializer, MessageComponentType.Value, topic);

    /// <summary>Returns a deserializer for the keys of a topic.</summary>
    public static IDeserializer<T> ForKeys<T>(this IAsyncDeserializer<T> deserializer, string topic) =>
        new AsyncDeserializerAdapter<T>(deserializer, MessageComponentType.Key, topic);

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
        SerializationContext context = ConfluentCalls.ContextOf(record.Topic, part == MessageComponentType.Key, record.Headers);

        // The record's bytes may be reused before the task ends.
        return deserializer.DeserializeAsync(bytes?.ToArray(), bytes is null, context);
    }

    private static Confluent.Kafka.ISerializer<T> Blocking<T>(IAsyncSerializer<T> serializer) =>
        (serializer ?? throw new ArgumentNullException(nameof(serializer))).AsSyncOverAsync();
}
