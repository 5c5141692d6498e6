using System.Buffers.Binary;
using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Detects a state store that has lost synced writes. RocksDB treats a damaged end of its log or MANIFEST as a torn write and drops it, in
/// every recovery mode except one that also refuses real crashes. This file, <c>SYNCED</c> in the store's directory, holds the number of
/// the last synced batch (also kept in the store) and the length of the MANIFEST. A store that has less has lost data.
/// <code>u8 version = 1 | i64 number of the batch | i64 number, i64 bytes, u32 CRC-32C of the MANIFEST | u32 CRC-32C of the above</code>
/// </summary>
/// <remarks>
/// Overwritten after each synced batch, but not synced itself. It never claims more than is durable; after a power failure it may be a few
/// seconds out of date. Thread-safe.
/// </remarks>
internal sealed class SyncedMark : IDisposable
{
    public const string FileName = "SYNCED";

    private const byte Version = 1;
    private const int Bytes = 1 + 8 + 8 + 8 + 4 + 4;
    private const string CurrentName = "CURRENT";
    private const string ManifestPrefix = "MANIFEST-";

    private readonly Lock _gate = new();
    private readonly IDisk _disk = HostSystem.Disk;
    private readonly string _directory;
    private readonly IDiskFile _file;
    private IDiskFile? _manifest;
    private Content _written;

    private SyncedMark(string directory, IDiskFile file, long batch)
    {
        _directory = directory;
        _file = file;
        _written = new Content(batch, 0, 0, 0);
    }

    /// <summary>The content of the file.</summary>
    /// <param name="Batch">Number of the last synced batch.</param>
    /// <param name="Manifest">Number in the name of the MANIFEST.</param>
    /// <param name="ManifestBytes">The durable length of the MANIFEST.</param>
    /// <param name="ManifestCrc">The checksum of that part of the MANIFEST.</param>
    internal readonly record struct Content(long Batch, long Manifest, long ManifestBytes, uint ManifestCrc);

    /// <summary>The content of the file in a directory; null when there is none, or it is damaged.</summary>
    public static Content? Load(string directory)
    {
        IDisk disk = HostSystem.Disk;
        string path = directory + "/" + FileName;
        if (!disk.FileExists(path))
        {
            return null;
        }

        using IDiskFile file = disk.Open(path, DiskAccess.ReadOnly);
        var bytes = new byte[Bytes];
        if (file.Read(0, bytes) != Bytes
            || bytes[0] != Version
            || BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(Bytes - 4)) != Crc32C.Compute(bytes.AsSpan(0, Bytes - 4)))
        {
            return null;
        }

        return new Content(
            BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(1)),
            BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(9)),
            BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(17)),
            BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(25)));
    }

    /// <summary>Checks the MANIFEST against this file before the store is opened. Returns what is missing, or null.</summary>
    public static string? CheckManifest(string directory, Content expected)
    {
        IDisk disk = HostSystem.Disk;
        if (NumberOfManifest(disk, directory) is not { } number)
        {
            return $"{CurrentName} is missing or names no {ManifestPrefix}";
        }

        if (number > expected.Manifest)
        {
            return null; // a previous process was killed during startup, before it could update this file
        }

        string path = PathOf(directory, number);
        if (number < expected.Manifest || !disk.FileExists(path))
        {
            return $"{CurrentName} names {ManifestPrefix}{number:D6}, expected {ManifestPrefix}{expected.Manifest:D6}";
        }

        using IDiskFile manifest = disk.Open(path, DiskAccess.ReadOnly);
        if (manifest.Length < expected.ManifestBytes)
        {
            return $"{path} has {manifest.Length} bytes where {expected.ManifestBytes} were synced";
        }

        return ChecksumOf(manifest, 0, expected.ManifestBytes, 0) == expected.ManifestCrc
            ? null
            : $"the first {expected.ManifestBytes} bytes of {path} are not the ones that were synced";
    }

    /// <summary>Creates the file for an open store whose last synced batch has this number; durable when it returns.</summary>
    public static SyncedMark Begin(string directory, long batch)
    {
        IDisk disk = HostSystem.Disk;
        string path = directory + "/" + FileName;
        IDiskFile file = disk.Open(path, disk.FileExists(path) ? DiskAccess.ReadWrite : DiskAccess.CreateNew);
        var mark = new SyncedMark(directory, file, batch);
        mark.Write(batch);
        file.SetLength(Bytes);
        file.Sync();
        disk.SyncDirectory(directory);
        return mark;
    }

    /// <summary>Records that all batches up to this one are durable.</summary>
    public void Raise(long batch)
    {
        lock (_gate)
        {
            if (batch <= _written.Batch)
            {
                return;
            }

            try
            {
                Write(batch);
            }
            catch (DiskFullException)
            {
                // On a copy-on-write file system. The old content is still true.
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _manifest?.Dispose();
            _file.Dispose();
        }
    }

    private void Write(long batch)
    {
        Content next = _written with { Batch = batch };
        FollowManifest(ref next);
        var bytes = new byte[Bytes];
        bytes[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1), next.Batch);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(9), next.Manifest);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(17), next.ManifestBytes);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(25), next.ManifestCrc);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(Bytes - 4), Crc32C.Compute(bytes.AsSpan(0, Bytes - 4)));
        _file.Write(0, bytes);
        _written = next;
    }

    /// <summary>Updates length and checksum after RocksDB has appended to its MANIFEST or started a new one.</summary>
    private void FollowManifest(ref Content next)
    {
        if (_manifest is null || !_disk.FileExists(_manifest.Path))
        {
            _manifest?.Dispose();
            _manifest = null;
            if (NumberOfManifest(_disk, _directory) is not { } number || !_disk.FileExists(PathOf(_directory, number)))
            {
                return;
            }

            _manifest = _disk.Open(PathOf(_directory, number), DiskAccess.ReadOnly);
            next = next with { Manifest = number, ManifestBytes = 0, ManifestCrc = 0 };
        }

        long length = _manifest.Length;
        if (length > next.ManifestBytes)
        {
            _manifest.SyncData(); // RocksDB may not have synced it yet
            uint crc = ChecksumOf(_manifest, next.ManifestBytes, length, next.ManifestCrc);
            next = next with { ManifestBytes = length, ManifestCrc = crc };
        }
    }

    private static uint ChecksumOf(IDiskFile file, long from, long to, uint crc)
    {
        var buffer = new byte[(int)Math.Min(64 * 1024, to - from)];
        while (from < to)
        {
            int count = file.Read(from, buffer.AsSpan(0, (int)Math.Min(buffer.Length, to - from)));
            crc = Crc32C.Append(crc, buffer.AsSpan(0, count));
            from += count;
            if (count == 0)
            {
                break; // it was longer a moment ago; the checksum will detect it
            }
        }

        return crc;
    }

    /// <summary>Number of the MANIFEST that CURRENT names, or null.</summary>
    private static long? NumberOfManifest(IDisk disk, string directory)
    {
        string path = directory + "/" + CurrentName;
        if (!disk.FileExists(path))
        {
            return null;
        }

        using IDiskFile file = disk.Open(path, DiskAccess.ReadOnly);
        var bytes = new byte[64];
        string name = System.Text.Encoding.Latin1.GetString(bytes, 0, file.Read(0, bytes));
        return name.StartsWith(ManifestPrefix, StringComparison.Ordinal)
            && name.EndsWith('\n')
            && long.TryParse(name[ManifestPrefix.Length..^1], NumberStyles.None, CultureInfo.InvariantCulture, out long number)
                ? number
                : null;
    }

    private static string PathOf(string directory, long manifest) =>
        string.Create(CultureInfo.InvariantCulture, $"{directory}/{ManifestPrefix}{manifest:D6}");
}
