using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The application-facing part of a <see cref="Producer"/>. The producer's creator disposes of it.</summary>
public interface IProducer
{
    /// <inheritdoc cref="Producer.ProduceAsync"/>
    ValueTask<ProduceReceipt> ProduceAsync(string topic, ProducerRecord record, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer.EnqueueAsync(string, ProducerRecord, CancellationToken)"/>
    ValueTask EnqueueAsync(string topic, ProducerRecord record, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer.FlushAsync"/>
    Task FlushAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer.CreateFlushScope"/>
    /// <remarks>The default returns this instance, which suits a mock. A wrapper should wrap a scope of its inner producer.</remarks>
    IProducer CreateFlushScope() => this;
}

/// <summary>The application-facing part of a <see cref="Producer{TKey, TValue}"/>.</summary>
public interface IProducer<in TKey, in TValue>
{
    /// <inheritdoc cref="Producer{TKey, TValue}.Topic"/>
    string Topic { get; }

    /// <inheritdoc cref="Producer{TKey, TValue}.ProduceAsync"/>
    ValueTask<ProduceReceipt> ProduceAsync(
        TKey key,
        TValue value,
        int? partition = null,
        DateTimeOffset? timestamp = null,
        IReadOnlyList<RecordHeader>? headers = null,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.EnqueueAsync"/>
    ValueTask EnqueueAsync(
        TKey key,
        TValue value,
        int? partition = null,
        DateTimeOffset? timestamp = null,
        IReadOnlyList<RecordHeader>? headers = null,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.FlushAsync"/>
    Task FlushAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="IProducer.CreateFlushScope"/>
    IProducer<TKey, TValue> CreateFlushScope() => this;
}
