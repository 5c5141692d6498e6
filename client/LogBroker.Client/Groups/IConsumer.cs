namespace LogBroker.Client;

/// <summary>The application-facing part of a <see cref="Consumer{TKey, TValue}"/>. The consumer's creator disposes of it.</summary>
public interface IConsumer<TKey, TValue>
{
    /// <inheritdoc cref="Consumer{TKey, TValue}.ConsumeAsync"/>
    IAsyncEnumerable<Record<TKey, TValue>> ConsumeAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.ConsumeBatchesAsync"/>
    IAsyncEnumerable<IReadOnlyList<Record<TKey, TValue>>> ConsumeBatchesAsync(
        int countMax, TimeSpan wait, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.CommitAsync"/>
    Task CommitAsync(CancellationToken cancellationToken = default);
}
