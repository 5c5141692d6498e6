using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A compacted topic that is read by key; created by <see cref="LogBrokerClient.OpenTable{TKey, TValue}"/>. It reads the latest value of a
/// key from the brokers' materialized tables and writes through a producer. Thread-safe: share it. Dispose of it to flush writes.
/// </summary>
/// <remarks>
/// A read sees every write that this table's producer has had acknowledged, unless it allows followers.
/// It finds keys whichever of the <see cref="StockPartitioners"/> wrote them. Writers of the same key must use the same partitioner,
/// because partitions have no common order: see <see cref="TableReadOptions.Partitioner"/>.
/// </remarks>
public sealed class Table<TKey, TValue> : ITable<TKey, TValue>, IAsyncDisposable, IDisposable
{
    private readonly TableCalls _calls;
    private readonly KeyFinder _finder;
    private readonly HandlerReads _inHandler;
    private readonly ISerde<TKey> _keys;
    private readonly TableCodec<TKey, TValue> _codec;
    private readonly TableReadOptions _options;
    private readonly Producer? _shared;
    private readonly Lazy<Producer<TKey, TValue>> _producer;

    internal Table(
        LogBrokerClient client, string topic, ISerde<TKey> keys, ISerde<TValue> values, TableReadOptions options, Producer? shared = null)
    {
        options.Validate();
        Topic = topic;
        _calls = client.TableCalls;
        _inHandler = new HandlerReads(client, topic);
        _keys = keys;
        _codec = new TableCodec<TKey, TValue>(client.Calls, topic, keys, values);
        _options = options;
        _shared = shared;
        IPartitioner partitioner = options.Partitioner ?? shared?.Options.Partitioner ?? KeyPartitioner.Instance;
        _finder = new KeyFinder(_calls, topic, partitioner, isExplicit: options.Partitioner is not null, AcknowledgedEnd);
        _producer = new(() => shared?.For<TKey, TValue>(topic, keys, values)
            ?? client.CreateProducer<TKey, TValue>(topic, keys, values, new ProducerOptions { Partitioner = partitioner }));
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>Returns the latest value of a key. Concurrent callers share requests.</summary>
    /// <param name="key">The key; not null.</param>
    /// <param name="options">The read options; null for the table's defaults.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="LogBrokerException">For example with <see cref="ErrorCode.NotATable"/>.</exception>
    public async ValueTask<TableEntry<TKey, TValue>> GetAsync(
        TKey key, TableReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        TableReadOptions chosen = await _inHandler.BeginAsync(options ?? _options, cancellationToken).ConfigureAwait(false);
        byte[] bytes = await _codec.SerializeKeyAsync(key, cancellationToken).ConfigureAwait(false);
        TableLookup found = _inHandler.FindUncommitted(bytes)
            ?? await _finder.GetAsync(bytes, chosen, cancellationToken).ConfigureAwait(false);
        return await _codec.ReadEntryAsync(key, found, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the latest values of several keys, in the order of the keys. Partitions are queried in parallel, so their responses reflect
    /// slightly different moments.
    /// </summary>
    /// <exception cref="LogBrokerException">For the first partition that fails.</exception>
    public async Task<IReadOnlyList<TableEntry<TKey, TValue>>> GetManyAsync(
        IReadOnlyList<TKey> keys, TableReadOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(keys);
        TableReadOptions chosen = await _inHandler.BeginAsync(options ?? _options, cancellationToken).ConfigureAwait(false);
        var bytes = new byte[keys.Count][];
        for (int i = 0; i < bytes.Length; i++)
        {
            bytes[i] = await _codec.SerializeKeyAsync(keys[i], cancellationToken).ConfigureAwait(false);
        }

        TableLookup?[] uncommitted = [.. bytes.Select(_inHandler.FindUncommitted)];
        TableLookup[] responses = await _finder.GetManyAsync(bytes, chosen, cancellationToken).ConfigureAwait(false);
        var entries = new TableEntry<TKey, TValue>[responses.Length];
        for (int i = 0; i < entries.Length; i++)
        {
            entries[i] = await _codec.ReadEntryAsync(keys[i], uncommitted[i] ?? responses[i], cancellationToken).ConfigureAwait(false);
        }

        return entries;
    }

    /// <summary>
    /// Returns all keys and values, one partition after another, each in byte order of the keys. Each broker response is a snapshot of its
    /// partition; a sequence of responses is not.
    /// </summary>
    /// <param name="prefix">The prefix of the serialized keys; empty for all.</param>
    /// <param name="options">The read options; null for the table's defaults.</param>
    /// <param name="cancellationToken">Stops the enumeration with <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="LogBrokerException">While enumerating: the scan cannot continue.</exception>
    public async IAsyncEnumerable<TableEntry<TKey, TValue>> ScanAsync(
        ReadOnlyMemory<byte> prefix = default,
        TableReadOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        TableReadOptions chosen = await _inHandler.BeginAsync(options ?? _options, cancellationToken).ConfigureAwait(false);
        IAsyncEnumerable<TableLookup> stored = _calls.ScanAsync(Topic, prefix, chosen, AcknowledgedEnd, cancellationToken);
        await foreach (TableLookup response in _inHandler.WithUncommitted(stored, prefix).ConfigureAwait(false))
        {
            TKey key = await _codec.ReadKeyAsync(response, cancellationToken).ConfigureAwait(false);
            yield return await _codec.ReadEntryAsync(key, response, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Scans the keys with a text prefix, encoded as <see cref="Serde.String"/> writes it.</summary>
    public IAsyncEnumerable<TableEntry<TKey, TValue>> ScanAsync(
        string prefix, TableReadOptions? options = null, CancellationToken cancellationToken = default) =>
        ScanAsync(System.Text.Encoding.UTF8.GetBytes(prefix), options, cancellationToken);

    /// <summary>Sets the value of a key. The write has the durability of <see cref="Producer.ProduceAsync"/>.</summary>
    public ValueTask<ProduceReceipt> PutAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        _producer.Value.ProduceAsync(key, value, cancellationToken: cancellationToken);

    /// <summary>Deletes a key by writing a tombstone; also where another stock partitioner has written the key.</summary>
    public ValueTask<ProduceReceipt> DeleteAsync(TKey key, CancellationToken cancellationToken = default) =>
        StartedWrite.Track(DeleteEverywhereAsync(key, _codec.SerializeKeyAsync(key, cancellationToken).AsTask(), cancellationToken));

    /// <summary>Flushes what was written.</summary>
    public ValueTask DisposeAsync() => _producer.IsValueCreated ? _producer.Value.DisposeAsync() : ValueTask.CompletedTask;

    /// <summary>As <see cref="DisposeAsync"/>, but blocks the thread.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private long AcknowledgedEnd(int partition, TableReadOptions options)
    {
        if (options.AllowFollowers)
        {
            return 0;
        }

        Producer? producer = _producer.IsValueCreated ? _producer.Value.Untyped : _shared;
        PartitionQueue[] partitions = producer?.Core.FindTopic(Topic)?.Partitions ?? [];
        return partition < partitions.Length ? partitions[partition].AcknowledgedEnd : 0;
    }

    private async ValueTask<ProduceReceipt> DeleteEverywhereAsync(TKey key, Task<byte[]> serializing, CancellationToken cancellation)
    {
        if (serializing.IsCompleted)
        {
            await serializing.ConfigureAwait(false); // a key that is null writes nothing
        }

        // A typed view, so that the tombstone keeps its place among writes that wait for their serializers.
        Producer<TKey, Nothing> tombstones = _producer.Value.Untyped.For(Topic, _keys, Serde.Null);
        ProduceReceipt receipt = await tombstones.ProduceAsync(key, default, cancellation).ConfigureAwait(false);
        try
        {
            byte[] bytes = await serializing.ConfigureAwait(false);
            foreach (int partition in await _finder.OtherPartitionsWithAsync(bytes, cancellation).ConfigureAwait(false))
            {
                await tombstones.ProduceAsync(key, default, partition, cancellationToken: cancellation).ConfigureAwait(false);
            }
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.NotAuthorized or ErrorCode.NotATable)
        {
            // The other partitions cannot be checked. That is no error: a tombstone needs only write permission, and any topic accepts it.
        }
        catch (LogBrokerException e)
        {
            // Any other exception would imply that nothing was written.
            throw new OutcomeUnknownException(
                $"the key is deleted in partition {receipt.Partition} of {Topic}, but may remain where another partitioner puts it: "
                + $"{e.Message}. Delete it again, or name the table's partitioner in TableReadOptions.Partitioner",
                e)
            {
                Topic = Topic,
            };
        }

        return receipt;
    }
}
