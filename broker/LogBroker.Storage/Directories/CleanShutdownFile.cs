using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>A log as a clean shutdown left it.</summary>
/// <param name="Directory">Its directory, relative to the data directory, with '/' between names.</param>
/// <param name="Start">Its log start.</param>
/// <param name="End">The position after its last entry.</param>
/// <param name="HasSegments">False if it needs no file, because it was never written or all its records are deleted.</param>
public sealed record StoppedLog(string Directory, Offset Start, LogPosition End, bool HasSegments);

/// <summary>
/// The file <c>clean-shutdown</c>. The broker only checks that it exists; its lines let <c>storage verify</c> find what a copy lacks. It is
/// empty if version 0.6.0 wrote it, or if the disk was full.
/// <code>
///   DIRECTORY START END-EPOCH END-OFFSET HAS-SEGMENTS   a line for each log
///   crc32c CHECKSUM                                     of all earlier lines, in hexadecimal
/// </code>
/// </summary>
public static class CleanShutdownFile
{
    /// <summary>Name of the file.</summary>
    public const string Name = "clean-shutdown";

    private const int ChecksumLineBytes = 16;

    /// <summary>Returns the logs in a data directory's file: none if it is missing or empty, and null if it is damaged.</summary>
    /// <exception cref="DiskException">The file cannot be read.</exception>
    public static IReadOnlyList<StoppedLog>? Read(IDisk disk, string dataDirectory)
    {
        string path = dataDirectory + "/" + Name;
        if (!disk.FileExists(path))
        {
            return [];
        }

        using IDiskFile file = disk.Open(path, DiskAccess.ReadOnly);
        var content = new byte[Math.Min(file.Length, Array.MaxLength)];
        int length = file.Read(0, content);
        if (length == 0)
        {
            return [];
        }

        ReadOnlySpan<byte> lines = content.AsSpan(0, Math.Max(0, length - ChecksumLineBytes));
        return content.AsSpan(lines.Length..length).SequenceEqual(ChecksumLineOf(lines))
            ? [.. Encoding.UTF8.GetString(lines).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Parse)]
            : null;
    }

    /// <summary>Durable when it returns. If not even an empty file fits on the disk, the next start runs a full recovery.</summary>
    internal static void Write(IDisk disk, string dataDirectory, IEnumerable<StoppedLog> logs)
    {
        byte[] lines = Encoding.UTF8.GetBytes(string.Concat(logs.Select(LineOf)));
        try
        {
            SmallFile.Replace(disk, dataDirectory, Name, [.. lines, .. ChecksumLineOf(lines)]);
        }
        catch (DiskFullException)
        {
            WriteEmpty(disk, dataDirectory);
        }
    }

    private static void WriteEmpty(IDisk disk, string dataDirectory)
    {
        string path = dataDirectory + "/" + Name;
        try
        {
            disk.DeleteFile(path + SegmentName.Temporary);
            disk.DeleteFile(path);
            using IDiskFile file = disk.Open(path, DiskAccess.CreateNew);
            file.Sync();
        }
        catch (DiskFullException)
        {
            return;
        }

        disk.SyncDirectory(dataDirectory);
    }

    private static string LineOf(StoppedLog log) => string.Create(
        CultureInfo.InvariantCulture,
        $"{log.Directory} {log.Start.Value} {log.End.Epoch.Value} {log.End.Offset.Value} {(log.HasSegments ? 1 : 0)}\n");

    private static StoppedLog Parse(string line)
    {
        string[] fields = line.Split(' ');
        long Number(int field) => long.Parse(fields[field], CultureInfo.InvariantCulture);
        var end = new LogPosition(new Epoch((int)Number(2)), new Offset(Number(3)));
        return new StoppedLog(fields[0], new Offset(Number(1)), end, HasSegments: Number(4) != 0);
    }

    private static byte[] ChecksumLineOf(ReadOnlySpan<byte> lines) =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"crc32c {Crc32C.Compute(lines):x8}\n"));
}
