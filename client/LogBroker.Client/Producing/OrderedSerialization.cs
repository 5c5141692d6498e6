using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Writes the records of a typed producer whose serializers may wait. Calls serialize concurrently, and then pass their records on in the
/// order of the calls. A record that is serialized at once, while no other one waits, allocates nothing. Thread-safe.
/// </summary>
internal readonly struct OrderedSerialization<TKey, TValue>(
    Producer producer, string topic, ISerializer<TKey> keys, ISerializer<TValue> values)
{
    private readonly AppendQueue _queue = producer.Core.SerializationQueueOf(topic);
    private readonly bool _mayWait = keys is IRecordSerializer<TKey> || values is IRecordSerializer<TValue>;

    /// <summary>False if a record may be serialized and passed on directly. Other views of the topic may have records that wait.</summary>
    public bool IsNeeded => _mayWait || _queue.IsBusy;

    public ValueTask<ProduceReceipt> ProduceAsync(in Input input, CancellationToken cancellation) =>
        WriteAsync(input, delivery: null, cancellation);

    public ValueTask EnqueueAsync(in Input input, CancellationToken cancellation) =>
        EnqueueAsync(input, producer.BeginEnqueue(), cancellation);

    private async ValueTask EnqueueAsync(Input input, Delivery delivery, CancellationToken cancellation)
    {
        try
        {
            await WriteAsync(input, delivery, cancellation).ConfigureAwait(false);
        }
        finally
        {
            delivery.Call?.RemovePending();
        }
    }

    /// <summary>Enqueues the record with a listener or, if that is null, waits for its receipt.</summary>
    private async ValueTask<ProduceReceipt> WriteAsync(Input input, Delivery? delivery, CancellationToken cancellation)
    {
        // Not reused after a failure, because an abandoned serializer may still write to it.
        SerializedRecord bytes = SerializedRecord.Rent();
        var retry = new SerializerRetry(producer.Core.Calls, producer.Options.DeliveryTimeout, nameof(ProducerOptions.DeliveryTimeout));
        ValueTask<ProducerRecord> serializing = retry.RunAsync(
            topic, (Self: this, Input: input, Bytes: bytes), static (s, c) => s.Self.TryOnceAsync(s.Input, s.Bytes, c), cancellation);
        Task? turn = serializing.IsCompleted && !_queue.IsBusy ? null : _queue.Join();
        ValueTask<ProduceReceipt> accepted;
        try
        {
            ProducerRecord record = await serializing.ConfigureAwait(false);
            if (turn is not null)
            {
                await turn.WaitAsync(cancellation).ConfigureAwait(false);
            }

            accepted = delivery is { } listener
                ? StartedWrite.WithoutReceiptAsync(producer.EnqueueAsync(topic, record, listener, cancellation))
                : producer.Produce(topic, record, cancellation);
        }
        finally
        {
            if (turn is not null)
            {
                _queue.LeaveAfter(turn);
            }
        }

        using (bytes)
        {
            return await accepted.ConfigureAwait(false);
        }
    }

    /// <summary>A serializer that hangs must not hold up the later records forever.</summary>
    private ValueTask<ProducerRecord> TryOnceAsync(in Input input, SerializedRecord bytes, CancellationToken cancellation)
    {
        producer.Core.ThrowIfUnusable();
        ValueTask<ProducerRecord> serializing = SerializeAsync(input, bytes, cancellation);
        return serializing.IsCompleted ? serializing : WithinTimeoutAsync(serializing.AsTask(), cancellation);
    }

    private async ValueTask<ProducerRecord> WithinTimeoutAsync(Task<ProducerRecord> serializing, CancellationToken cancellation)
    {
        TimeSpan limit = producer.Options.DeliveryTimeout;
        try
        {
            return await serializing.WaitAsync(limit, producer.Core.Clock, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!serializing.IsFaulted)
        {
            string message = $"a serializer of {topic} took longer than DeliveryTimeout = {limit}";
            throw new LogBrokerException(ErrorCode.Timeout, message) { Topic = topic };
        }
    }

    private async ValueTask<ProducerRecord> SerializeAsync(Input input, SerializedRecord bytes, CancellationToken cancellation)
    {
        bytes.Output.ResetWrittenCount();
        bytes.Headers.Clear();
        bytes.Headers.AddRange(input.Headers ?? []);
        var context = new SerializerContext(topic, IsKey: true, bytes.Headers);
        bool hasKey = await keys.CallAsync(input.Key, bytes.Output, context, cancellation).ConfigureAwait(false);
        int keyBytes = bytes.Output.WrittenCount;
        context = context with { IsKey = false };
        bool hasValue = await values.CallAsync(input.Value, bytes.Output, context, cancellation).ConfigureAwait(false);
        return bytes.ToRecord(hasKey, keyBytes, hasValue, input.Partition, input.Timestamp, bytes.Headers.Count > 0 ? bytes.Headers : null);
    }

    /// <summary>The arguments of one call.</summary>
    public readonly record struct Input(
        TKey Key, TValue Value, int? Partition, DateTimeOffset? Timestamp, IReadOnlyList<RecordHeader>? Headers);
}
