using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Deserializes the key and the value of a record. A null deserializer selects the default. Thread-safe.</summary>
internal sealed class DeserializerPair<TKey, TValue>(IDeserializer<TKey>? keys, IDeserializer<TValue>? values)
{
    private readonly IDeserializer<TKey> _keys = keys ?? Serde.Default<TKey>();
    private readonly IDeserializer<TValue> _values = values ?? Serde.Default<TValue>();

    /// <summary>True if <see cref="Deserialize"/> may be used, which is faster.</summary>
    public bool IsSynchronous { get; } = keys is not IRecordDeserializer<TKey> && values is not IRecordDeserializer<TValue>;

    public Record<TKey, TValue> Deserialize(in ConsumedRecord record) => new(
        record.Topic,
        record.Partition,
        record.Offset,
        record.Timestamp,
        _keys.Deserialize(record.Key.GetValueOrDefault().Span, record.Key is null),
        _values.Deserialize(record.Value.GetValueOrDefault().Span, record.Value is null),
        record.CopyHeaders());

    /// <summary>The deserializers see <paramref name="topic"/> as the record's topic.</summary>
    public ValueTask<Record<TKey, TValue>> DeserializeAsync(in ConsumedRecord record, string topic, CancellationToken cancellation) =>
        IsSynchronous ? new(Deserialize(record)) : WithContextAsync(record, topic, cancellation);

    /// <summary>Copies the bytes for a deserializer that gets memory, which it may keep. The others get a span, and cannot.</summary>
    private static ReadOnlyMemory<byte>? BytesFor<T>(IDeserializer<T> deserializer, ReadOnlyMemory<byte>? bytes) =>
        deserializer is IRecordDeserializer<T> && bytes is { } borrowed ? new ReadOnlyMemory<byte>(borrowed.ToArray()) : bytes;

    private async ValueTask<Record<TKey, TValue>> WithContextAsync(ConsumedRecord record, string topic, CancellationToken cancellation)
    {
        RecordHeader[] headers = record.CopyHeaders();
        ReadOnlyMemory<byte>? keyBytes = BytesFor(_keys, record.Key);
        ReadOnlyMemory<byte>? valueBytes = BytesFor(_values, record.Value);
        TKey key = await _keys.CallAsync(keyBytes, new(topic, IsKey: true, headers), cancellation).ConfigureAwait(false);
        TValue value = await _values.CallAsync(valueBytes, new(topic, IsKey: false, headers), cancellation).ConfigureAwait(false);
        return new Record<TKey, TValue>(record.Topic, record.Partition, record.Offset, record.Timestamp, key, value, headers);
    }
}
