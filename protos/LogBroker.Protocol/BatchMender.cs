using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>
/// Takes batches of Kafka's clients as Kafka does: bits that have no meaning from a client are cleared, in the header and in records, and a
/// wrong <c>maxTimestamp</c> is set right, in place and with a new checksum. The same batch becomes the same each time, so a producer may
/// send it again. A compressed batch is inflated for this only when its <c>maxTimestamp</c> cannot be true. Pure and thread-safe.
/// </summary>
public static class BatchMender
{
    /// <summary>Attribute bits that say something when a client sets them: codec, transactional, control.</summary>
    private const int ClientBits = BatchHeader.CodecMask | BatchHeader.TransactionalBit | BatchHeader.ControlBit;

    /// <summary>As <see cref="BatchValidator.Check"/>, after mending what can be. A batch that needs nothing costs no more.</summary>
    public static BrokerError? Check(Span<byte> bytes, in BatchRules rules, out BatchFacts facts)
    {
        ClearUnusedSequence(bytes);
        BrokerError? error = BatchValidator.Check(bytes, rules, out facts);
        bool isDoubtful = error is null
            ? facts.Codec != CompressionCodec.None && HasDoubtfulTimestamp(new RecordBatch(bytes), rules)
            : error.Code is ErrorCode.InvalidTimestamp or ErrorCode.CorruptBatch;
        return isDoubtful && TryMend(bytes, rules) ? BatchValidator.Check(bytes, rules, out facts) : error;
    }

    /// <summary>
    /// Sets epoch and sequence of a batch without a producer id to -1. Kafka ignores them, and kafkajs, aiokafka and sarama leave zeros.
    /// </summary>
    private static void ClearUnusedSequence(Span<byte> bytes)
    {
        if (RecordBatch.TryParse(bytes, Limits.BatchBytesMax, out RecordBatch batch) == BatchFault.None
            && batch.ProducerId == ProducerId.None
            && (batch.ProducerEpoch != -1 || batch.BaseSequence != -1)
            && batch.TotalBytes == bytes.Length
            && batch.ComputeCrc() == batch.Crc)
        {
            BatchHeader.StampProducer(bytes, ProducerId.None, -1, -1);
            BatchHeader.StampCrc(bytes);
        }
    }

    /// <summary>Whether the largest timestamp of a compressed batch is one that clients write who do not know it.</summary>
    private static bool HasDoubtfulTimestamp(RecordBatch batch, in BatchRules rules) =>
        rules.TimestampType == TimestampType.CreateTime
        && (batch.MaxTimestampMs <= 0 || (batch.RecordsCount == 1 && batch.MaxTimestampMs != batch.BaseTimestampMs));

    /// <summary>False when nothing was to be mended, or the bytes are none that a client meant.</summary>
    private static bool TryMend(Span<byte> bytes, in BatchRules rules)
    {
        if (RecordBatch.TryParse(bytes, Limits.BatchBytesMax, out RecordBatch batch) != BatchFault.None
            || batch.TotalBytes != bytes.Length
            || batch.ComputeCrc() != batch.Crc
            || !TryReadLargest(batch, bytes[BatchHeader.Bytes..], out long maxTimestampMs, out bool isChanged))
        {
            return false;
        }

        int attributes = batch.Attributes & ClientBits;
        isChanged |= attributes != batch.Attributes;
        BinaryPrimitives.WriteUInt16BigEndian(bytes[BatchHeader.AttributesAt..], (ushort)attributes);
        if (rules.TimestampType == TimestampType.CreateTime && maxTimestampMs != batch.MaxTimestampMs)
        {
            BinaryPrimitives.WriteInt64BigEndian(bytes[BatchHeader.MaxTimestampAt..], maxTimestampMs);
            isChanged = true;
        }

        if (isChanged)
        {
            BatchHeader.StampCrc(bytes);
        }

        return isChanged;
    }

    /// <summary>Finds the largest timestamp of the records, and clears the attributes of those that are not compressed.</summary>
    private static bool TryReadLargest(RecordBatch batch, Span<byte> own, out long maxTimestampMs, out bool isChanged)
    {
        maxTimestampMs = long.MinValue;
        isChanged = false;
        using var memory = new RecordMemory();
        int bytesMax = InflationBounds.Of(own.Length, InflationBounds.BytesMax);
        if (RecordCodecs.Open(batch, bytesMax, memory, out ReadOnlySpan<byte> records) is not null)
        {
            return false;
        }

        int at = 0;
        for (int i = 0; i < batch.RecordsCount; i++)
        {
            if (RecordLayout.TryRead(records, at, int.MaxValue, out RecordLayout record, out _) != RecordFault.None)
            {
                return false;
            }

            if (record.Attributes != 0 && batch.Codec == CompressionCodec.None)
            {
                own[RecordLayout.AttributesAt(records, at)] = 0;
                isChanged = true;
            }

            maxTimestampMs = Math.Max(maxTimestampMs, unchecked(batch.BaseTimestampMs + record.TimestampDeltaMs));
            at = record.End;
        }

        return batch.RecordsCount > 0;
    }
}
