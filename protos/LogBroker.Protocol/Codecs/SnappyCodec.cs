using System.Buffers.Binary;
using Snappier;

namespace LogBroker.Protocol;

/// <summary>
/// snappy: writes one block, as librdkafka does. Reads that, and the blocks of xerial's library, which Java's clients write: eight fixed
/// bytes and two numbers, then length-prefixed blocks.
/// </summary>
internal sealed class SnappyCodec : IRecordCodec
{
    private const int StreamHeaderBytes = 16;

    /// <summary>The maximum expansion ratio of a block: 64 bytes take at least three.</summary>
    private const int RatioMax = 22;

    private static ReadOnlySpan<byte> StreamMagic => [0x82, (byte)'S', (byte)'N', (byte)'A', (byte)'P', (byte)'P', (byte)'Y', 0];

    public BrokerError? Decompress(ReadOnlySpan<byte> compressed, int bytesMax, RecordMemory output)
    {
        try
        {
            return compressed.StartsWith(StreamMagic)
                ? DecompressStream(compressed, bytesMax, output)
                : DecompressBlock(compressed, compressed.Length, bytesMax, output);
        }
        catch (InvalidDataException)
        {
            return BatchErrors.Corrupt(BatchHeader.Bytes, "snappy data is malformed");
        }
    }

    public void Compress(ReadOnlySpan<byte> records, int? level, RecordMemory output) =>
        output.Advance(Snappy.Compress(records, output.Reserve(Snappy.GetMaxCompressedLength(records.Length))));

    private static BrokerError? DecompressStream(ReadOnlySpan<byte> compressed, int bytesMax, RecordMemory output)
    {
        ReadOnlySpan<byte> rest = compressed;
        while (!rest.IsEmpty)
        {
            if (rest.Length >= StreamHeaderBytes && rest.StartsWith(StreamMagic))
            {
                rest = rest[StreamHeaderBytes..]; // streams may be concatenated
                continue;
            }

            if (rest.Length < sizeof(int) || BinaryPrimitives.ReadUInt32BigEndian(rest) > rest.Length - sizeof(int))
            {
                return BatchErrors.Corrupt(BatchHeader.Bytes, "snappy data is truncated");
            }

            int blockBytes = BinaryPrimitives.ReadInt32BigEndian(rest);
            if (DecompressBlock(rest.Slice(sizeof(int), blockBytes), compressed.Length, bytesMax, output) is { } error)
            {
                return error;
            }

            rest = rest[(sizeof(int) + blockBytes)..];
        }

        return null;
    }

    private static BrokerError? DecompressBlock(ReadOnlySpan<byte> block, int compressedBytes, int bytesMax, RecordMemory output)
    {
        uint bytes = (uint)Snappy.GetUncompressedLength(block);
        if (bytes > (long)block.Length * RatioMax)
        {
            return BatchErrors.Corrupt(BatchHeader.Bytes, "snappy data states a length that it cannot have");
        }

        if (bytes > bytesMax - output.Length)
        {
            return BatchErrors.DecompressesTooMuch(compressedBytes, bytesMax);
        }

        if (!Snappy.TryDecompress(block, output.Reserve((int)bytes)[..(int)bytes], out int written) || written != bytes)
        {
            return BatchErrors.Corrupt(BatchHeader.Bytes, "snappy data is malformed");
        }

        output.Advance(written);
        return null;
    }
}
