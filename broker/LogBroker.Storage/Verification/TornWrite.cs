using System.Buffers.Binary;
using System.Numerics;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Tells whether a power cut can explain an invalid entry (R67 in docs/internals/replication.md). It leaves some sectors unwritten, which
/// read as zeros, and the file may be shorter; it changes no byte. Read-only and stateless; any thread.
/// </summary>
internal static class TornWrite
{
    /// <summary>The unit that every disk writes whole or not at all.</summary>
    public const int SectorBytes = 512;

    /// <summary>False if the bytes at a position, where the entry with this base offset belongs, prove damage.</summary>
    public static bool Explains(IDiskFile file, long position, Offset expected)
    {
        byte[] header = ReadSectors(file, position, BatchHeader.Bytes);
        int firstBytes = SectorBytes - (int)(position % SectorBytes);
        if (header.Length < BatchHeader.Bytes || IsFirstSectorLost(header, firstBytes, expected) || HasBlankSector(header, firstBytes))
        {
            return true;
        }

        // The header was written, so it must be the right one.
        long totalBytes = BatchHeader.ReadTotalBytes(header);
        var batch = new RecordBatch(header);
        if (totalBytes is < BatchHeader.Bytes or > BatchScanner.BatchBytesMax || batch.CheckHeader() != BatchFault.None
            || batch.BaseOffset != expected)
        {
            return false;
        }

        byte[] whole = ReadSectors(file, position, (int)totalBytes);
        bool isIncomplete = whole.Length < totalBytes || HasBlankSector(whole, firstBytes);
        return isIncomplete && !MatchesAtSomeLength(whole.AsSpan(0, (int)Math.Min(whole.Length, totalBytes)), batch.Crc);
    }

    /// <summary>Reads on to the end of the last sector, whose later bytes also show that it was written.</summary>
    private static byte[] ReadSectors(IDiskFile file, long position, int count)
    {
        long end = (position + count + SectorBytes - 1) / SectorBytes * SectorBytes;
        var bytes = new byte[end - position];
        Array.Resize(ref bytes, file.Read(position, bytes));
        return bytes;
    }

    /// <summary>Zeros that belong in the base offset explain nothing.</summary>
    private static bool IsFirstSectorLost(byte[] header, int firstBytes, Offset expected)
    {
        Span<byte> baseOffset = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(baseOffset, expected.Value);
        bool expectsZeros = firstBytes <= baseOffset.Length && IsBlank(baseOffset[..firstBytes]);
        return !expectsZeros && IsBlank(header.AsSpan(0, Math.Min(firstBytes, header.Length)));
    }

    private static bool HasBlankSector(byte[] bytes, int from)
    {
        for (int at = from; at < bytes.Length; at += SectorBytes)
        {
            if (IsBlank(bytes.AsSpan(at, Math.Min(SectorBytes, bytes.Length - at))))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True if the batch is whole, and only a field outside its checksum is wrong, such as its length.</summary>
    private static bool MatchesAtSomeLength(ReadOnlySpan<byte> bytes, uint expected)
    {
        uint crc = uint.MaxValue;
        for (int at = BatchHeader.CrcCoverageAt; at < bytes.Length; at++)
        {
            crc = BitOperations.Crc32C(crc, bytes[at]);
            if (~crc == expected && at + 1 >= BatchHeader.Bytes)
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsBlank(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExcept((byte)0);
}
