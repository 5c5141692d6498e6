namespace LogBroker.Protocol;

/// <summary>Finds the codec of a batch. Thread-safe.</summary>
internal static class RecordCodecs
{
    /// <summary>The codecs, indexed by their numbers in attribute bits 0 to 2.</summary>
    private static readonly IRecordCodec?[] All =
        [null, new GzipCodec(), new SnappyCodec(), new Lz4Codec(), new ZstdCodec(), null, null, null];

    /// <summary>The codec, or null for uncompressed batches and unknown codecs.</summary>
    public static IRecordCodec? Find(CompressionCodec codec) => All[(int)codec & BatchHeader.CodecMask];

    /// <summary>True for no compression and for every known codec.</summary>
    public static bool IsSupported(CompressionCodec codec) => codec == CompressionCodec.None || Find(codec) is not null;

    /// <summary>Returns a batch's records: its own bytes, or the memory that <see cref="Decompress"/> decompressed them into.</summary>
    public static BrokerError? Open(RecordBatch batch, int bytesMax, RecordMemory memory, out ReadOnlySpan<byte> records)
    {
        if (batch.Codec == CompressionCodec.None)
        {
            records = batch.Records;
            return null;
        }

        BrokerError? error = Decompress(batch, bytesMax, memory);
        records = memory.Written.Span;
        return error;
    }

    /// <summary>
    /// Decompresses a batch's records, replacing the memory's content. Errors: CorruptBatch, UnsupportedCompression, RecordTooLarge.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="bytesMax">The limit on the decompressed size; see <see cref="InflationBounds"/>.</param>
    /// <param name="memory">The destination.</param>
    public static BrokerError? Decompress(RecordBatch batch, int bytesMax, RecordMemory memory)
    {
        memory.Clear();
        return Find(batch.Codec) is { } codec
            ? codec.Decompress(batch.Records, bytesMax, memory)
            : BatchErrors.Codec((int)batch.Codec);
    }
}
