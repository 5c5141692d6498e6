using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The file <c>log-start</c>: a backup of the log start. If the state store, which has the primary copy, is lost or damaged, it keeps
/// deleted records deleted, and shows that their segments are not just missing.
/// <code>u8 version = 1 | i32 epoch | i64 offset | voter sets, if the epoch has any | u32 CRC-32C of the above</code>
/// </summary>
/// <remarks>A damaged file is ignored. The greater of the two copies is the log start.</remarks>
internal static class LogStartFile
{
    public const string Name = "log-start";

    private const byte Version = 1;
    private const int CrcBytes = 4;
    private const int BytesMax = 1 + 4 + 8 + VoterSets.BytesMax + CrcBytes;

    public static EpochMarker? Load(IDisk disk, string directory)
    {
        string path = directory + "/" + Name;
        if (!disk.FileExists(path))
        {
            return null;
        }

        using IDiskFile file = disk.Open(path, DiskAccess.ReadOnly);
        var bytes = new byte[BytesMax];
        int crcAt = file.Read(0, bytes) - CrcBytes;
        bool isIntact = crcAt > 0
            && bytes[0] == Version
            && BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(crcAt)) == Crc32C.Compute(bytes.AsSpan(0, crcAt));
        return isIntact ? StoredLogStart.Decode(bytes.AsSpan(1..crcAt)) : null;
    }

    /// <summary>Stores it in one step; durable when it returns.</summary>
    public static void Store(IDisk disk, string directory, EpochMarker start)
    {
        byte[] bytes = [Version, .. StoredLogStart.Encode(start), .. new byte[CrcBytes]];
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(^CrcBytes), Crc32C.Compute(bytes.AsSpan(..^CrcBytes)));
        SmallFile.Replace(disk, directory, Name, bytes);
    }
}
