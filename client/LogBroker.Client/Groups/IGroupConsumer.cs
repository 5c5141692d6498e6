using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>An <see cref="IConsumer{TKey, TValue}"/> with control over its partitions and offsets.</summary>
public interface IGroupConsumer<TKey, TValue> : IConsumer<TKey, TValue>
{
    /// <inheritdoc cref="Consumer.Assignment"/>
    IReadOnlyList<AssignedPartition> Assignment { get; }

    /// <inheritdoc cref="Consumer.Pause"/>
    void Pause(IEnumerable<TopicPartition> partitions);

    /// <inheritdoc cref="Consumer.Resume"/>
    void Resume(IEnumerable<TopicPartition> partitions);

    /// <inheritdoc cref="Consumer.SeekAsync"/>
    Task SeekAsync(TopicPartition partition, Position position, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer.CommitOffsetsAsync"/>
    Task CommitOffsetsAsync(IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Consumer.MarkDone"/>
    void MarkDone(Record<TKey, TValue> record);
}
