using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Gives each sector of the journal a checksum of its own. Files are reused, so a sector that a power cut left unwritten holds a part of an
/// older commit, and is valid. One that is neither blank nor valid was damaged (J6 in docs/internals/storage.md). Pure.
/// <code>508 bytes of a commit | u32 CRC-32C of those</code>
/// </summary>
internal static class JournalSectors
{
    public const int PayloadBytes = SectorBytes - sizeof(uint);

    private const int SectorBytes = TornWrite.SectorBytes;

    /// <summary>The bytes of commits that fit into whole sectors of this length.</summary>
    public static int PayloadOf(int storedBytes) => storedBytes / SectorBytes * PayloadBytes;

    /// <summary>Spreads the payload at the start of these bytes over all their sectors, in place.</summary>
    public static void Encode(Span<byte> sectors)
    {
        for (int index = (sectors.Length / SectorBytes) - 1; index >= 0; index--)
        {
            Span<byte> sector = sectors.Slice(index * SectorBytes, SectorBytes);
            sectors.Slice(index * PayloadBytes, PayloadBytes).CopyTo(sector);
            BinaryPrimitives.WriteUInt32BigEndian(sector[PayloadBytes..], Crc32C.Compute(sector[..PayloadBytes]));
        }
    }

    /// <summary>The position of the first sector that is neither blank nor valid, or -1.</summary>
    public static int FindDamage(ReadOnlySpan<byte> sectors)
    {
        for (int at = 0; at + SectorBytes <= sectors.Length; at += SectorBytes)
        {
            ReadOnlySpan<byte> sector = sectors.Slice(at, SectorBytes);
            if (BinaryPrimitives.ReadUInt32BigEndian(sector[PayloadBytes..]) != Crc32C.Compute(sector[..PayloadBytes])
                && sector.ContainsAnyExcept((byte)0))
            {
                return at;
            }
        }

        return -1;
    }

    /// <summary>Undoes <see cref="Encode"/>, and returns the payload.</summary>
    public static Span<byte> Decode(Span<byte> sectors)
    {
        for (int index = 0; index < sectors.Length / SectorBytes; index++)
        {
            sectors.Slice(index * SectorBytes, PayloadBytes).CopyTo(sectors[(index * PayloadBytes)..]);
        }

        return sectors[..PayloadOf(sectors.Length)];
    }

    /// <summary>Reads a range of a file's payload.</summary>
    public static void Read(IDiskFile file, int payloadAt, Span<byte> destination)
    {
        int first = payloadAt / PayloadBytes;
        int end = (payloadAt + destination.Length + PayloadBytes - 1) / PayloadBytes;
        var sectors = new byte[(end - first) * SectorBytes];
        _ = file.Read((long)first * SectorBytes, sectors);
        Decode(sectors).Slice(payloadAt % PayloadBytes, destination.Length).CopyTo(destination);
    }
}
