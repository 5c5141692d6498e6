namespace LogBroker.Client;

/// <summary>What application code needs of a <see cref="Consumer{TKey, TValue}"/>. Whoever made the consumer disposes of it.</summary>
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
