using ZstdSharp;

namespace LogBroker.Protocol;

/// <summary>Zstandard: writes one frame with its size, reads any concatenated frames, with a size or without.</summary>
internal sealed class ZstdCodec : IRecordCodec
{
    private readonly ContextPool<Compressor> _compressors = new(static () => new Compressor());
    private readonly ContextPool<Decompressor> _decompressors = new(static () => new Decompressor());

    public BrokerError? Decompress(ReadOnlySpan<byte> compressed, int bytesMax, RecordMemory output)
    {
        Decompressor decompressor = _decompressors.Rent();
        try
        {
            // Exact for frames with a size; for the others, an upper bound from their number of blocks.
            ulong bound = Decompressor.GetDecompressedSize(compressed);
            int spaceBytes = (int)Math.Min(bound, (ulong)bytesMax);
            if (decompressor.TryUnwrap(compressed, output.Reserve(spaceBytes)[..spaceBytes], out int written))
            {
                output.Advance(written);
                return null;
            }

            return bound > (ulong)bytesMax
                ? BatchErrors.DecompressesTooMuch(compressed.Length, bytesMax)
                : BatchErrors.Corrupt(BatchHeader.Bytes, "zstd data is larger than it states");
        }
        catch (ZstdException)
        {
            return BatchErrors.Corrupt(BatchHeader.Bytes, "zstd data is malformed or truncated");
        }
        finally
        {
            _decompressors.Return(decompressor);
        }
    }

    public void Compress(ReadOnlySpan<byte> records, int? level, RecordMemory output)
    {
        Compressor compressor = _compressors.Rent();
        compressor.Level = level ?? Compressor.DefaultCompressionLevel;
        output.Advance(compressor.Wrap(records, output.Reserve(Compressor.GetCompressBound(records.Length))));
        _compressors.Return(compressor);
    }
}
