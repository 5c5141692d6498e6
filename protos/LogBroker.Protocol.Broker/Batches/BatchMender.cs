using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>
/// Normalizes batches from Kafka clients as Kafka does: clears fields that clients should not set, and corrects those that the broker can
/// compute. Deterministic, so a producer may resend the batch. Pure and thread-safe.
/// </summary>
public static class BatchMender
{
    /// <summary>
    /// As <see cref="BatchValidator"/>, but corrects what it can in place. A batch that needs nothing costs no more, and one with a wrong
    /// header costs a second checksum.
    /// </summary>
    public static BrokerError? Check(Span<byte> bytes, in BatchRules rules, out BatchFacts facts)
    {
        BrokerError? error = BatchValidator.Check(bytes, rules, willFixHeader: true, out facts);
        if (error is { Code: ErrorCode.CorruptBatch }
            && bytes.Length >= BatchHeader.Bytes
            && new RecordBatch(bytes).Codec == CompressionCodec.None
            && Rebuild(bytes) is { } rebuilt
            && rebuilt.Length == bytes.Length)
        {
            rebuilt.CopyTo(bytes);
            error = BatchValidator.Check(bytes, rules, willFixHeader: true, out facts);
        }

        if (error is null)
        {
            FixHeader(bytes, ref facts);
        }

        return error;
    }

    /// <summary>
    /// A copy of a batch whose records are numbered from 0 and have no attributes. Null if that is already so, or they do not parse. Use it
    /// when <see cref="Check"/> reports a corrupt batch, because <see cref="Check"/> cannot change a batch's size.
    /// </summary>
    public static byte[]? Rebuild(ReadOnlySpan<byte> bytes)
    {
        using var decompressed = new RecordMemory();
        using var renumbered = new RecordMemory();
        if (RecordBatch.TryParse(bytes, Limits.BatchBytesMax, out RecordBatch batch) != BatchFault.None
            || batch.TotalBytes != bytes.Length
            || batch.ComputeCrc() != batch.Crc
            || RecordCodecs.Open(batch, InflationBounds.Of(batch.Records.Length), decompressed, out ReadOnlySpan<byte> records) is not null
            || !RecordRenumbering.TryWriteAll(records, batch.RecordsCount, renumbered)
            || records.SequenceEqual(renumbered.Written.Span))
        {
            return null;
        }

        using var compressed = new RecordMemory();
        IRecordCodec? codec = RecordCodecs.Find(batch.Codec);
        codec?.Compress(renumbered.Written.Span, level: null, compressed);
        byte[] rebuilt = [.. bytes[..BatchHeader.Bytes], .. (codec is null ? renumbered : compressed).Written.Span];
        BinaryPrimitives.WriteInt32BigEndian(rebuilt.AsSpan(BatchHeader.BatchLengthAt), rebuilt.Length - BatchHeader.LengthPrefixBytes);
        BatchHeader.StampCrc(rebuilt);
        return rebuilt;
    }

    private static void FixHeader(Span<byte> bytes, ref BatchFacts facts)
    {
        // Without a producer id Kafka ignores epoch and sequence, and kafkajs, aiokafka and sarama leave zeros there.
        if (!facts.ProducerId.IsSome)
        {
            facts = facts with { ProducerId = ProducerId.None, ProducerEpoch = -1, BaseSequence = -1, LastSequence = -1 };
        }

        var batch = new RecordBatch(bytes);
        int attributes = (int)facts.Codec | (batch.Attributes & BatchHeader.TransactionalBit);
        if (batch.Attributes == attributes
            && batch.MaxTimestampMs == facts.MaxTimestampMs
            && (batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence) == (facts.ProducerId, facts.ProducerEpoch, facts.BaseSequence))
        {
            return;
        }

        BinaryPrimitives.WriteUInt16BigEndian(bytes[BatchHeader.AttributesAt..], (ushort)attributes);
        BinaryPrimitives.WriteInt64BigEndian(bytes[BatchHeader.MaxTimestampAt..], facts.MaxTimestampMs);
        BatchHeader.StampProducer(bytes, facts.ProducerId, facts.ProducerEpoch, facts.BaseSequence);
        BatchHeader.StampCrc(bytes);
        facts = facts with { Crc = batch.Crc };
    }
}
