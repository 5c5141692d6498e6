namespace LogBroker.Protocol;

/// <summary>
/// Compresses the records of a batch, and reads whatever Kafka's clients have compressed. Checksums inside the compressed bytes may go
/// unread, since that of the batch covers them. Thread-safe.
/// </summary>
internal interface IRecordCodec
{
    /// <summary>Decompresses everything into empty memory; CorruptBatch, or RecordTooLarge beyond the limit.</summary>
    BrokerError? Decompress(ReadOnlySpan<byte> compressed, int bytesMax, RecordMemory output);

    /// <summary>Appends the compressed records.</summary>
    /// <param name="records">At least one byte.</param>
    /// <param name="level">One of <see cref="CompressionLevels"/>, or null for the default.</param>
    /// <param name="output">The destination.</param>
    void Compress(ReadOnlySpan<byte> records, int? level, RecordMemory output);
}
