using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Finds a codec with which a record fits its topic, although it is larger than max.message.bytes.</summary>
internal static class OversizedRecords
{
    /// <summary>Every release reads gzip. Zstandard compresses best. LZ4 never exceeds the readers' decompression ratio limit.</summary>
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

    private static bool Fits(ProducerOptions options, in ProducerRecord record, ReadOnlySpan<RecordHeader> headers, int bytesMax)
    {
        using var trial = new BatchBuilder(Limits.BatchBytesMax, (CompressionCodec)options.Compression, options.CompressionLevel);
        if (!trial.TryAppend(0, record.Key, record.Value, headers))
        {
            return false;
        }

        long bytes = trial.Finish().Length;
        long readableBytes = Math.Max(InflationBounds.BytesAlways, (bytes - BatchHeader.Bytes) * InflationBounds.RatioMax);
        return bytes <= bytesMax && trial.Bytes <= readableBytes;
    }
}
