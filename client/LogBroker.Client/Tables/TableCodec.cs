using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Serializes the keys that a table looks up, and deserializes the entries that it finds. Thread-safe.</summary>
internal sealed class TableCodec<TKey, TValue>(BrokerCalls calls, string topic, ISerde<TKey> keys, ISerde<TValue> values)
{
    private readonly SerializerRetry _retry = new(calls, calls.Options.RequestTimeout, nameof(LogBrokerClientOptions.RequestTimeout));
    private readonly ISerializer<TKey> _keySerializer = keys.ForKeys();

    public ValueTask<byte[]> SerializeKeyAsync(TKey key, CancellationToken cancellation)
    {
        if (_keySerializer is IRecordSerializer<TKey>)
        {
            return _retry.RunAsync(topic, (Codec: this, Key: key), static (s, c) => s.Codec.SerializeOnceAsync(s.Key, c), cancellation);
        }

        var output = new ArrayBufferWriter<byte>(64);
        return new(KeyBytes(_keySerializer.Serialize(key, output), output));
    }

    public ValueTask<TKey> ReadKeyAsync(TableLookup found, CancellationToken cancellation) =>
        DeserializeAsync(keys, found, isKey: true, cancellation);

    public async ValueTask<TableEntry<TKey, TValue>> ReadEntryAsync(TKey key, TableLookup found, CancellationToken cancellation)
    {
        Protocol.V1.TableEntry entry = found.Entry;
        var freshness = new TableFreshness(
            found.Partition,
            found.Freshness.AppliedOffset,
            found.Freshness.HighWatermark,
            TimeSpan.FromMilliseconds(found.Freshness.BehindMs));
        if (!entry.Found)
        {
            return new TableEntry<TKey, TValue>(key, false, default, found.Partition, -1, null, freshness);
        }

        // The parser has copied the bytes for this entry alone, so plain memory needs no second copy.
        TValue value = values is MemorySerde
            ? (TValue)(object)entry.Value.Memory
            : await DeserializeAsync(values, found, isKey: false, cancellation).ConfigureAwait(false);
        return new TableEntry<TKey, TValue>(key, true, value, found.Partition, entry.Offset, RecordTime.Of(entry.TimestampMs), freshness);
    }

    private static byte[] KeyBytes(bool hasKey, ArrayBufferWriter<byte> key) =>
        hasKey ? key.WrittenSpan.ToArray() : throw new ArgumentNullException(nameof(key), "a table has no record without a key");

    private async ValueTask<byte[]> SerializeOnceAsync(TKey key, CancellationToken cancellation)
    {
        var output = new ArrayBufferWriter<byte>(64);
        bool hasKey = await _keySerializer.CallAsync(key, output, new(topic, IsKey: true, []), cancellation).ConfigureAwait(false);
        return KeyBytes(hasKey, output);
    }

    private ValueTask<T> DeserializeAsync<T>(IDeserializer<T> format, TableLookup found, bool isKey, CancellationToken cancellation) =>
        _retry.RunAsync(
            topic,
            (Codec: this, Format: format, Found: found, IsKey: isKey),
            static (s, token) => s.Codec.DeserializeOnceAsync(s.Format, s.Found, s.IsKey, token),
            cancellation);

    private async ValueTask<T> DeserializeOnceAsync<T>(IDeserializer<T> format, TableLookup found, bool isKey, CancellationToken token)
    {
        try
        {
            ReadOnlyMemory<byte> bytes = isKey ? found.Entry.Key.Memory : found.Entry.Value.Memory;
            return await format.CallAsync(bytes, new(topic, isKey, []), token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not (OperationCanceledException or SerializerUnavailableException))
        {
            throw new LogBrokerException(
                ErrorCode.InvalidArgument,
                $"the {(isKey ? "key" : "value")} of the record at offset {found.Entry.Offset} of {topic}/{found.Partition} "
                + $"cannot be deserialized: {e.Message}",
                e)
            {
                Topic = topic,
                Partition = found.Partition,
                Offset = found.Entry.Offset,
            };
        }
    }
}
