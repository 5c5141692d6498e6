using LogBroker.Kafka;

namespace LogBroker.Mirror.Source;

/// <summary>Where to fetch a partition from.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The first batch that is returned contains this offset, or follows it.</param>
/// <param name="LeaderEpoch">Unless -1, a leader in another epoch returns FencedLeaderEpoch or UnknownLeaderEpoch.</param>
/// <param name="TopicId">Unless empty, a recreated topic returns UnknownTopicId or InconsistentTopicId (from Kafka 3.1 on).</param>
internal readonly record struct FetchPosition(SourcePartition Partition, long Offset, int LeaderEpoch = -1, Guid TopicId = default);

/// <summary>Limits a fetch's size, and its wait for the first byte. The first batch is returned even if it is larger.</summary>
internal readonly record struct SourceFetchLimits(int BytesMax, int PartitionBytesMax, TimeSpan WaitMax);

/// <summary>An aborted transaction: its producer's batches from this offset up to the next abort marker.</summary>
internal readonly record struct SourceAbortedTransaction(long ProducerId, long FirstOffset);

/// <summary>One partition of a fetch response. After an error, its offsets may be -1.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Error">The partition's error.</param>
/// <param name="LogStartOffset">The first offset that the source still has.</param>
/// <param name="LastStableOffset">The first offset of the oldest open transaction, or the high watermark.</param>
/// <param name="HighWatermark">The end of the replicated records.</param>
/// <param name="Aborted">The aborted transactions that overlap the batches, by first offset.</param>
/// <param name="Batches">Unchecked batches, without the partial one that Kafka may add at the end. The caller may overwrite them.</param>
internal readonly record struct FetchedPartition(
    SourcePartition Partition,
    KafkaError Error,
    long LogStartOffset,
    long LastStableOffset,
    long HighWatermark,
    IReadOnlyList<SourceAbortedTransaction> Aborted,
    Memory<byte> Batches);

/// <summary>A fetch response. Its batches are in a pooled buffer, and are valid until it is disposed.</summary>
internal sealed class SourceFetch(IReadOnlyList<FetchedPartition> partitions, IDisposable? buffer = null) : IDisposable
{
    /// <summary>The partitions, in the broker's order. Empty if a quota throttled the fetch.</summary>
    public IReadOnlyList<FetchedPartition> Partitions => partitions;

    /// <summary>The <see cref="System.Diagnostics.Stopwatch"/> timestamp since which the broker is known not to have restarted.</summary>
    public long BrokerRunningSince { get; set; }

    public void Dispose() => buffer?.Dispose();
}
