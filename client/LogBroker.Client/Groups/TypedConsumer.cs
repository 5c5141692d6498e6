using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A <see cref="Consumer"/> that deserializes keys and values, with the same guarantees. A record that cannot be deserialized throws an
/// exception with its offset and is not marked as processed.
/// </summary>
public sealed class Consumer<TKey, TValue> : IGroupConsumer<TKey, TValue>, IAsyncDisposable, IDisposable
{
    private readonly TypedReading<TKey, TValue> _reading;

    internal Consumer(Consumer consumer, DeserializerPair<TKey, TValue> deserializers)
    {
        Untyped = consumer;
        _reading = new(deserializers, consumer.Core.Calls, consumer.Options.UnreachableTimeout) { Disposed = consumer.Core.Stopping };
    }

    /// <summary>The underlying consumer of bytes; disposed of together with this one.</summary>
    public Consumer Untyped { get; }

    /// <summary>The options that the consumer was created with.</summary>
    public ConsumerOptions Options => Untyped.Options;

    /// <summary>The assigned partitions; see <see cref="Consumer.Assignment"/>.</summary>
    public IReadOnlyList<AssignedPartition> Assignment => Untyped.Assignment;

    /// <summary>Reads records until it is cancelled; see <see cref="Consumer.ConsumeAsync"/>.</summary>
    /// <remarks>
    /// By default, requesting a record marks the previous one as processed. <c>Parallel.ForEachAsync</c>, a channel or a list requests
    /// records before the earlier ones are finished, so commits would pass a record that fails. Use <see cref="CommitMode.WhenDone"/> and
    /// <see cref="MarkDone"/> with them, or use <see cref="LogBrokerClient.HandleAsync"/>.
    /// </remarks>
    public IAsyncEnumerable<Record<TKey, TValue>> ConsumeAsync(CancellationToken cancellationToken = default) =>
        _reading.DeserializeAllAsync(new ConsumeSequence(Untyped.Core, reusesBuffers: true, CancellationToken.None), cancellationToken);

    /// <summary>Reads records in batches; see <see cref="Consumer.ConsumeBatchesAsync"/>.</summary>
    /// <param name="countMax">The maximum number of records per batch, 1 to 1,000,000.</param>
    /// <param name="wait">How long a batch waits for more after its first record; zero returns what is available.</param>
    /// <param name="cancellationToken">Stops the enumeration with <see cref="OperationCanceledException"/>.</param>
    public IAsyncEnumerable<IReadOnlyList<Record<TKey, TValue>>> ConsumeBatchesAsync(
        int countMax, TimeSpan wait, CancellationToken cancellationToken = default) =>
        Untyped.Batches(_reading.DeserializeAsync, countMax, wait, cancellationToken);

    /// <summary>Commits now; see <see cref="Consumer.CommitAsync"/>.</summary>
    public Task CommitAsync(CancellationToken cancellationToken = default) => Untyped.CommitAsync(cancellationToken);

    /// <summary>Commits processed records; see <see cref="Consumer.CommitProvenAsync"/>.</summary>
    public Task CommitProvenAsync(CancellationToken cancellationToken = default) => Untyped.CommitProvenAsync(cancellationToken);

    /// <inheritdoc cref="Consumer.CommitOffsetsAsync"/>
    public Task CommitOffsetsAsync(IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken cancellationToken = default) =>
        Untyped.CommitOffsetsAsync(offsets, cancellationToken);

    /// <inheritdoc cref="Consumer.MarkDone"/>
    public void MarkDone(Record<TKey, TValue> record) =>
        Untyped.MarkDoneAt(new(record.Topic, record.Partition), record.Offset, record.Timestamp);

    /// <summary>Returns no more records of these partitions; see <see cref="Consumer.Pause"/>.</summary>
    public void Pause(IEnumerable<TopicPartition> partitions) => Untyped.Pause(partitions);

    /// <summary>Resumes paused partitions; see <see cref="Consumer.Resume"/>.</summary>
    public void Resume(IEnumerable<TopicPartition> partitions) => Untyped.Resume(partitions);

    /// <summary>Moves the position of a partition; see <see cref="Consumer.SeekAsync"/>.</summary>
    public Task SeekAsync(TopicPartition partition, Position position, CancellationToken cancellationToken = default) =>
        Untyped.SeekAsync(partition, position, cancellationToken);

    /// <summary>Commits the processed records and leaves the group; see <see cref="Consumer.DisposeAsync"/>.</summary>
    public ValueTask DisposeAsync() => Untyped.DisposeAsync();

    /// <summary>As <see cref="DisposeAsync"/>, but blocks the thread.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
