using System.Buffers.Binary;
using K4os.Compression.LZ4;
using Lz4Block = K4os.Compression.LZ4.LZ4Codec;

namespace LogBroker.Protocol;

/// <summary>
/// LZ4: writes one frame of independent blocks without checksums, the only form that Java clients read. Reads any concatenated frames,
/// including linked blocks, checksums, content sizes and skippable frames.
/// </summary>
internal sealed class Lz4Codec : IRecordCodec
{
    private const int BlockBytes = 64 * 1024;

    /// <summary>How far back a block may refer.</summary>
    private const int WindowBytes = 64 * 1024;

    /// <summary>In the length of a block: its bytes are not compressed.</summary>
    private const uint StoredBit = 0x8000_0000;

    /// <summary>The maximum expansion ratio of a block.</summary>
    private const int RatioMax = 255;

    /// <summary>Magic, version 1 with independent blocks, blocks of 64 KiB, and the checksum of these two bytes.</summary>
    private static ReadOnlySpan<byte> FrameStart => [0x04, 0x22, 0x4D, 0x18, 0x60, 0x40, 0x82];

    public BrokerError? Decompress(ReadOnlySpan<byte> compressed, int bytesMax, RecordMemory output)
    {
        int at = 0;
        do
        {
            if (!Lz4FrameHeader.TryRead(compressed, ref at, out Lz4FrameHeader frame))
            {
                return BatchErrors.Corrupt(BatchHeader.Bytes, "lz4 data is malformed");
            }

            if (!frame.IsSkipped && DecompressBlocks(compressed, frame, ref at, bytesMax, output) is { } error)
            {
                return error;
            }
        }
        while (at < compressed.Length);

        return null;
    }

    public void Compress(ReadOnlySpan<byte> records, int? level, RecordMemory output)
    {
        output.Write(FrameStart);
        LZ4Level chosen = (LZ4Level)Math.Min(level ?? 0, (int)LZ4Level.L12_MAX);
        if (chosen < LZ4Level.L03_HC)
        {
            chosen = LZ4Level.L00_FAST;
        }

        while (!records.IsEmpty)
        {
            ReadOnlySpan<byte> block = records[..Math.Min(BlockBytes, records.Length)];
            Span<byte> space = output.Reserve(sizeof(uint) + Lz4Block.MaximumOutputSize(block.Length));
            int bytes = Lz4Block.Encode(block, space[sizeof(uint)..], chosen);
            bool isStored = bytes <= 0 || bytes >= block.Length;
            if (isStored)
            {
                block.CopyTo(space[sizeof(uint)..]);
                bytes = block.Length;
            }

            BinaryPrimitives.WriteUInt32LittleEndian(space, (uint)bytes | (isStored ? StoredBit : 0));
            output.Advance(sizeof(uint) + bytes);
            records = records[block.Length..];
        }

        output.Write([0, 0, 0, 0]); // no more blocks
    }

    private static BrokerError? DecompressBlocks(
        ReadOnlySpan<byte> compressed, in Lz4FrameHeader frame, ref int at, int bytesMax, RecordMemory output)
    {
        int start = output.Length;
        while (compressed.Length - at >= sizeof(uint))
        {
            uint field = BinaryPrimitives.ReadUInt32LittleEndian(compressed[at..]);
            at += sizeof(uint);
            if (field == 0)
            {
                at += frame.ContentChecksumBytes;
                return at <= compressed.Length ? null : Truncated();
            }

            uint bytes = field & ~StoredBit;
            if (bytes > compressed.Length - at || bytes > frame.BlockBytesMax)
            {
                break;
            }

            ReadOnlySpan<byte> block = compressed.Slice(at, (int)bytes);
            at += block.Length + frame.BlockChecksumBytes;
            if (!TryDecompressBlock(block, (field & StoredBit) != 0, frame, start, output))
            {
                return BatchErrors.Corrupt(BatchHeader.Bytes, "lz4 data is malformed");
            }

            if (output.Length > bytesMax)
            {
                return BatchErrors.DecompressesTooMuch(compressed.Length, bytesMax);
            }
        }

        return Truncated();
    }

    private static bool TryDecompressBlock(
        ReadOnlySpan<byte> block, bool isStored, in Lz4FrameHeader frame, int frameStart, RecordMemory output)
    {
        if (isStored)
        {
            output.Write(block);
            return true;
        }

        int spaceBytes = (int)Math.Min(frame.BlockBytesMax, (long)block.Length * RatioMax);
        Span<byte> space = output.Reserve(spaceBytes)[..spaceBytes];
        int windowFrom = frame.IsLinked ? Math.Max(frameStart, output.Length - WindowBytes) : output.Length;
        int bytes = Lz4Block.Decode(block, space, output.Written.Span[windowFrom..]);
        if (bytes < 0)
        {
            return false;
        }

        output.Advance(bytes);
        return true;
    }

    private static BrokerError Truncated() => BatchErrors.Corrupt(BatchHeader.Bytes, "lz4 data is truncated");
}
