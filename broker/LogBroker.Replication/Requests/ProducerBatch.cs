using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The producer fields of a batch.</summary>
/// <param name="Id">The producer.</param>
/// <param name="Epoch">Its epoch.</param>
/// <param name="BaseSequence">Sequence of the first record.</param>
/// <param name="LastSequence">Sequence of the last record.</param>
/// <param name="Bytes">Size of the batch as sent; 0 if it is not compared, or unknown because the batch was compacted.</param>
/// <param name="Crc">Checksum as sent; null if it is not compared, or unknown after LogAppendTime stamping or compaction.</param>
public readonly record struct ProducerBatch(ProducerId Id, short Epoch, int BaseSequence, int LastSequence, int Bytes, uint? Crc)
{
    /// <summary>A batch without a producer.</summary>
    internal static ProducerBatch None { get; } = new(ProducerId.None, -1, -1, -1, 0, null);

    /// <summary>The producer fields of a batch that was just validated.</summary>
    public static ProducerBatch Of(in BatchFacts facts) =>
        new(facts.ProducerId, facts.ProducerEpoch, facts.BaseSequence, facts.LastSequence, facts.TotalBytes, facts.Crc);

    /// <summary>The producer fields of a batch in the log.</summary>
    public static ProducerBatch Of(RecordBatch batch) => new(
        batch.ProducerId,
        batch.ProducerEpoch,
        batch.BaseSequence,
        batch.LastSequence,
        batch.IsCompacted ? 0 : batch.TotalBytes,
        batch.IsCompacted || batch.TimestampType == TimestampType.LogAppendTime ? null : batch.Crc);

    /// <summary>
    /// A copy whose duplicates are detected by sequence alone. Kafka compares nothing else, and some clients rely on that: kafkajs rebuilds
    /// a batch with new timestamps for each attempt.
    /// </summary>
    internal ProducerBatch BySequenceOnly() => this with { Bytes = 0, Crc = null };

    /// <summary>Reads the producer fields from an unvalidated header; none if the header is incomplete.</summary>
    public static ProducerBatch OfHeader(ReadOnlySpan<byte> batch)
    {
        if (batch.Length < BatchHeader.Bytes)
        {
            return None;
        }

        var view = new RecordBatch(batch[..BatchHeader.Bytes]);
        return new ProducerBatch(view.ProducerId, view.ProducerEpoch, view.BaseSequence, view.LastSequence, view.TotalBytes, view.Crc);
    }
}

/// <summary>The result of a sequence check: append the batch, acknowledge it as a duplicate, or reject it.</summary>
/// <param name="Error">Why it is refused, or null.</param>
/// <param name="IsDuplicate">True when it was appended before; the other fields then describe that append.</param>
/// <param name="BaseOffset">Offset of the first record in the original append.</param>
/// <param name="NextOffset">The offset after its last record.</param>
/// <param name="LeaderEpoch">The epoch in which it was appended.</param>
/// <param name="AppendTimeMs">The broker's time then for LogAppendTime topics, else -1.</param>
public readonly record struct SequenceVerdict(
    BrokerError? Error,
    bool IsDuplicate,
    Offset BaseOffset,
    Offset NextOffset,
    Epoch LeaderEpoch,
    long AppendTimeMs);
