namespace LogBroker.Client;

/// <summary>The application-facing part of a <see cref="Table{TKey, TValue}"/>. The code that opened it disposes of it.</summary>
public interface ITable<TKey, TValue>
{
    /// <inheritdoc cref="Table{TKey, TValue}.Topic"/>
    string Topic { get; }

    /// <inheritdoc cref="Table{TKey, TValue}.GetAsync"/>
    ValueTask<TableEntry<TKey, TValue>> GetAsync(TKey key, TableReadOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Table{TKey, TValue}.GetManyAsync"/>
    Task<IReadOnlyList<TableEntry<TKey, TValue>>> GetManyAsync(
        IReadOnlyList<TKey> keys, TableReadOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Table{TKey, TValue}.ScanAsync(ReadOnlyMemory{byte}, TableReadOptions?, CancellationToken)"/>
    IAsyncEnumerable<TableEntry<TKey, TValue>> ScanAsync(
        ReadOnlyMemory<byte> prefix = default, TableReadOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Table{TKey, TValue}.ScanAsync(string, TableReadOptions?, CancellationToken)"/>
    IAsyncEnumerable<TableEntry<TKey, TValue>> ScanAsync(
        string prefix, TableReadOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Table{TKey, TValue}.PutAsync"/>
    ValueTask<ProduceReceipt> PutAsync(TKey key, TValue value, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Table{TKey, TValue}.DeleteAsync"/>
    ValueTask<ProduceReceipt> DeleteAsync(TKey key, CancellationToken cancellationToken = default);
}
