using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>The header of an LZ4 frame. Skippable frames, which carry only user data, are skipped.</summary>
internal readonly struct Lz4FrameHeader
{
    private const uint Magic = 0x184D2204;
    private const uint SkippedMagic = 0x184D2A50;
    private const uint SkippedMask = 0xFFFF_FFF0;
    private const int VersionMask = 0xC0;
    private const int Version = 0x40;
    private const int IndependentBit = 0x20;
    private const int BlockChecksumBit = 0x10;
    private const int ContentSizeBit = 0x08;
    private const int ContentChecksumBit = 0x04;
    private const int DictionaryBit = 0x01;

    private readonly int _flags;

    private Lz4FrameHeader(int flags, int blockBytesMax)
    {
        _flags = flags;
        BlockBytesMax = blockBytesMax;
    }

    /// <summary>Largest block, before and after compression; 0 for a skipped frame.</summary>
    public int BlockBytesMax { get; }

    public bool IsSkipped => BlockBytesMax == 0;

    /// <summary>True when blocks refer to earlier ones.</summary>
    public bool IsLinked => (_flags & IndependentBit) == 0;

    /// <summary>Bytes after each block.</summary>
    public int BlockChecksumBytes => (_flags & BlockChecksumBit) != 0 ? sizeof(uint) : 0;

    /// <summary>Bytes after the end of the blocks.</summary>
    public int ContentChecksumBytes => (_flags & ContentChecksumBit) != 0 ? sizeof(uint) : 0;

    /// <summary>Reads the header and advances past it, or past a whole skippable frame.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, ref int at, out Lz4FrameHeader header)
    {
        header = default;
        ReadOnlySpan<byte> rest = bytes[at..];
        if (rest.Length < 2 * sizeof(uint))
        {
            return false;
        }

        uint magic = BinaryPrimitives.ReadUInt32LittleEndian(rest);
        if ((magic & SkippedMask) == SkippedMagic)
        {
            long end = at + (2L * sizeof(uint)) + BinaryPrimitives.ReadUInt32LittleEndian(rest[sizeof(uint)..]);
            at = (int)Math.Min(end, bytes.Length);
            return end <= bytes.Length;
        }

        int flags = rest[4];
        int blockSize = (rest[5] >> 4) & 7; // 4 to 7 for 64 KiB, 256 KiB, 1 MiB, 4 MiB
        int headerBytes = 7 + ((flags & ContentSizeBit) != 0 ? sizeof(ulong) : 0);
        bool isKnown = magic == Magic && (flags & VersionMask) == Version && (flags & DictionaryBit) == 0 && blockSize >= 4;
        if (!isKnown || rest.Length < headerBytes)
        {
            return false;
        }

        header = new Lz4FrameHeader(flags, 1 << (8 + (2 * blockSize)));
        at += headerBytes;
        return true;
    }
}
