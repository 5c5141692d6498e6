namespace LogBroker.Client;

/// <summary>Lets a cancellation token follow the key and the value directly.</summary>
public static class ProducerCancellation
{
    /// <inheritdoc cref="Producer{TKey, TValue}.ProduceAsync"/>
    public static ValueTask<ProduceReceipt> ProduceAsync<TKey, TValue>(
        this IProducer<TKey, TValue> producer, TKey key, TValue value, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(producer);
        return producer.ProduceAsync(key, value, partition: null, cancellationToken: cancellationToken);
    }

    /// <inheritdoc cref="Producer{TKey, TValue}.EnqueueAsync"/>
    public static ValueTask EnqueueAsync<TKey, TValue>(
        this IProducer<TKey, TValue> producer, TKey key, TValue value, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(producer);
        return producer.EnqueueAsync(key, value, partition: null, cancellationToken: cancellationToken);
    }
}
