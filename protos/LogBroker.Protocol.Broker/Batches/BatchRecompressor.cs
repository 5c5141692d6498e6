using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>Converts a valid batch to another codec. Its records and its other header fields stay the same. Thread-safe.</summary>
public static class BatchRecompressor
{
    /// <summary>False when the batch or the result cannot be decompressed within <see cref="InflationBounds"/>.</summary>
    /// <param name="batch">A whole batch with at least one record.</param>
    /// <param name="codec">The codec of the result.</param>
    /// <param name="level">One of <see cref="CompressionLevels"/>, or null for the codec's default.</param>
    /// <param name="memory">Holds the result.</param>
    /// <param name="converted">The new batch.</param>
    public static bool TryConvert(
        RecordBatch batch, CompressionCodec codec, int? level, RecordMemory memory, out ReadOnlyMemory<byte> converted)
    {
        converted = default;
        using var decompressed = new RecordMemory();
        if (!TryOpen(batch, decompressed, out ReadOnlySpan<byte> records))
        {
            return false;
        }

        memory.Clear();
        memory.Write(batch.Bytes[..BatchHeader.Bytes]);
        if (RecordCodecs.Find(codec) is { } compressor)
        {
            compressor.Compress(records, level, memory);
        }
        else
        {
            memory.Write(records);
        }

        Span<byte> result = memory.Written.Span;
        int attributes = (batch.Attributes & ~BatchHeader.CodecMask) | (int)codec;
        BinaryPrimitives.WriteUInt16BigEndian(result[BatchHeader.AttributesAt..], (ushort)attributes);
        BinaryPrimitives.WriteInt32BigEndian(result[BatchHeader.BatchLengthAt..], result.Length - BatchHeader.LengthPrefixBytes);
        BatchHeader.StampCrc(result);
        converted = memory.Written;
        return records.Length <= InflationBounds.Of(result.Length - BatchHeader.Bytes);
    }

    /// <summary>True when two batches have different codecs and the same records.</summary>
    public static bool IsConversionOf(RecordBatch converted, RecordBatch original)
    {
        using RecordMemory first = new(), second = new();
        return converted.Codec != original.Codec
            && converted.BaseTimestampMs == original.BaseTimestampMs
            && TryOpen(converted, first, out ReadOnlySpan<byte> convertedRecords)
            && TryOpen(original, second, out ReadOnlySpan<byte> originalRecords)
            && convertedRecords.SequenceEqual(originalRecords);
    }

    private static bool TryOpen(RecordBatch batch, RecordMemory memory, out ReadOnlySpan<byte> records) =>
        RecordCodecs.Open(batch, InflationBounds.Of(batch.Records.Length), memory, out records) is null
        && !records.IsEmpty;
}
