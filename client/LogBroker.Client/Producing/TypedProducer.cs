using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A typed <see cref="Producer"/> for one topic, with the same guarantees. Serializers start on the caller's thread, and their exceptions
/// reach the caller.
/// </summary>
public sealed class Producer<TKey, TValue> : IProducer<TKey, TValue>, IAsyncDisposable, IDisposable
{
    private readonly ISerializer<TKey> _keys;
    private readonly ISerializer<TValue> _values;
    private readonly OrderedSerialization<TKey, TValue> _ordered;
    private readonly bool _isView;

    internal Producer(Producer producer, string topic, ISerializer<TKey> keys, ISerializer<TValue> values, bool isView = false)
    {
        _isView = isView;
        Untyped = producer;
        Topic = topic;
        _keys = keys.ForKeys();
        _values = values;
        _ordered = new OrderedSerialization<TKey, TValue>(producer, topic, _keys, values);
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The underlying producer of bytes; disposed of together with this one, unless this is a view of it.</summary>
    public Producer Untyped { get; }

    /// <summary>Writes a record and waits for its acknowledgement; see <see cref="Producer.ProduceAsync"/>.</summary>
    public ValueTask<ProduceReceipt> ProduceAsync(
        TKey key,
        TValue value,
        int? partition = null,
        DateTimeOffset? timestamp = null,
        IReadOnlyList<RecordHeader>? headers = null,
        CancellationToken cancellationToken = default) =>
        StartedWrite.Track(WriteAsync(new(key, value, partition, timestamp, headers), cancellationToken));

    /// <summary>Buffers a record; see <see cref="Producer.EnqueueAsync(string, ProducerRecord, CancellationToken)"/>.</summary>
    public ValueTask EnqueueAsync(
        TKey key,
        TValue value,
        int? partition = null,
        DateTimeOffset? timestamp = null,
        IReadOnlyList<RecordHeader>? headers = null,
        CancellationToken cancellationToken = default)
    {
        if (_ordered.IsNeeded)
        {
            return Untyped.Track(_ordered.EnqueueAsync(new(key, value, partition, timestamp, headers), cancellationToken));
        }

        SerializedRecord bytes = SerializedRecord.Rent();
        bool isPending = false;
        try
        {
            ProducerRecord record = Serialize(bytes, key, value, partition, timestamp, headers);
            ValueTask enqueued = Untyped.Enqueue(Topic, record, null, null, cancellationToken);
            isPending = !enqueued.IsCompleted;
            return Untyped.Track(isPending ? FinishAsync(enqueued, bytes) : enqueued);
        }
        finally
        {
            if (!isPending)
            {
                bytes.Dispose();
            }
        }
    }

    /// <inheritdoc cref="Producer.CreateFlushScope"/>
    public Producer<TKey, TValue> CreateFlushScope() => new(Untyped.CreateFlushScope(), Topic, _keys, _values, isView: true);

    IProducer<TKey, TValue> IProducer<TKey, TValue>.CreateFlushScope() => CreateFlushScope();

    /// <summary>
    /// Waits until everything is acknowledged or has failed; see <see cref="Producer.FlushAsync"/>. A view from <see cref="Producer.For"/>
    /// flushes the producer or scope that it came from, and so throws for the records of other topics too.
    /// </summary>
    public Task FlushAsync(CancellationToken cancellationToken = default) => Untyped.FlushAsync(cancellationToken);

    /// <summary>Flushes and closes; see <see cref="Producer.DisposeAsync"/>. A view does nothing.</summary>
    public ValueTask DisposeAsync() => _isView ? ValueTask.CompletedTask : Untyped.DisposeAsync();

    /// <summary>As <see cref="DisposeAsync"/>, but blocks the thread.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private async ValueTask<ProduceReceipt> WriteAsync(OrderedSerialization<TKey, TValue>.Input input, CancellationToken cancellation)
    {
        if (_ordered.IsNeeded)
        {
            return await _ordered.ProduceAsync(input, cancellation).ConfigureAwait(false);
        }

        using SerializedRecord bytes = SerializedRecord.Rent();
        ProducerRecord record = Serialize(bytes, input.Key, input.Value, input.Partition, input.Timestamp, input.Headers);
        return await Untyped.Produce(Topic, record, cancellation).ConfigureAwait(false);
    }

    private static async ValueTask FinishAsync(ValueTask enqueued, SerializedRecord bytes)
    {
        using (bytes)
        {
            await enqueued.ConfigureAwait(false);
        }
    }

    private ProducerRecord Serialize(
        SerializedRecord bytes, TKey key, TValue value, int? partition, DateTimeOffset? timestamp, IReadOnlyList<RecordHeader>? headers)
    {
        bool hasKey = _keys.Serialize(key, bytes.Output);
        int keyBytes = bytes.Output.WrittenCount;
        bool hasValue = _values.Serialize(value, bytes.Output);
        return bytes.ToRecord(hasKey, keyBytes, hasValue, partition, timestamp, headers);
    }
}
