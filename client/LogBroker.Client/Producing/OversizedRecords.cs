using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Finds a codec with which a record fits its topic, although it is larger than max.message.bytes.</summary>
internal static class OversizedRecords
{
    /// <summary>Most Kafka clients read gzip. Zstandard compresses best. LZ4 never exceeds the readers' limit on the ratio.</summary>
    private static readonly Compression[] Fallbacks = [Compression.Gzip, Compression.Zstd, Compression.Lz4];

    /// <summary>True if the record fits in a batch of its own, compressed if need be.</summary>
    public static bool CanSend(ProducerOptions options, in ProducerRecord record, int bytesMax)
    {
        const int lengthsBytesMax = 32; // of the record, and of each header
        if (BatchHeader.Bytes + record.Bytes + (lengthsBytesMax * (1 + (record.Headers?.Count ?? 0))) <= bytesMax)
        {
            return true;
        }

        RecordHeader[] headers = [.. record.Headers ?? []];
        return Fits(options with { Compression = Compression.None, CompressionLevel = null }, record, headers, bytesMax)
            || OptionsThatFit(options, record, headers, bytesMax) is not null;
    }

    /// <summary>Returns options with a codec that makes the record fit; null if no codec does.</summary>
    public static ProducerOptions? OptionsThatFit(
        ProducerOptions options, in ProducerRecord record, ReadOnlySpan<RecordHeader> headers, int bytesMax)
    {
        if (options.Compression != Compression.None && Fits(options, record, headers, bytesMax))
        {
            return options;
        }

        foreach (Compression codec in options.CompressOversizedRecords ? Fallbacks : [])
        {
            ProducerOptions other = options with { Compression = codec, CompressionLevel = null };
            if (other != options && Fits(other, record, headers, bytesMax))
            {
                return other;
            }
        }

        return null;
    }

    /// <summary>
    /// True if LZ4 makes a record fit that the producer's codec may have left uncompressed, because it shrinks more than
    /// <see cref="InflationBounds"/> allows. Tries only the codecs and sizes to which that can happen.
    /// </summary>
    public static bool NeedsLz4(ProducerOptions options, in ProducerRecord record, int bytesMax)
    {
        if (options.Compression is not (Compression.Gzip or Compression.Zstd))
        {
            return false;
        }

        RecordHeader[] headers = [.. record.Headers ?? []];
        return BatchBuilder.BytesOfSingle(record.Key, record.Value, headers) > InflationBounds.BytesAlways
            && Fits(options with { Compression = Compression.Lz4, CompressionLevel = null }, record, headers, bytesMax);
    }

    private static bool Fits(ProducerOptions options, in ProducerRecord record, ReadOnlySpan<RecordHeader> headers, int bytesMax)
    {
        using var trial = new BatchBuilder(Limits.BatchBytesMax, (CompressionCodec)options.Compression, options.CompressionLevel);
        return trial.TryAppend(0, record.Key, record.Value, headers) && trial.Finish().Length <= bytesMax;
    }
}
