using System.IO.Compression;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Cli;

/// <summary>An open rotated file. The caller closes it.</summary>
/// <param name="Handle">Its content; a temporary file if it is compressed.</param>
/// <param name="Name">Its name.</param>
internal sealed record RotatedFile(SafeFileHandle Handle, string Name)
{
    public bool IsCompressed => GzipInput.HasGzipExtension(Name);
}

/// <summary>
/// Finds the rotated versions of a followed file: its siblings with a number or a date in their names, perhaps compressed. They are ordered
/// by their last write, because some tools number them upwards and others downwards.
/// </summary>
/// <param name="path">The followed path.</param>
/// <param name="onMissed">Receives the name of a file that is passed over, and why.</param>
internal sealed class RotatedFiles(string path, Action<string, string> onMissed)
{
    private readonly string _ownName = Path.GetFileName(path);

    /// <summary>Opens the uncompressed sibling that has the bytes of a fingerprint; null if there is none.</summary>
    public RotatedFile? Find(FileFingerprint mark) => FirstMatch(Siblings().Where(file => !IsCompressed(file)), mark);

    /// <summary>As <see cref="Find"/>, among the siblings in gzip.</summary>
    public RotatedFile? FindCompressed(FileFingerprint mark) => FirstMatch(Since(DateTime.MinValue).Where(IsCompressed), mark);

    /// <summary>True if a file was surely rotated after this time.</summary>
    public bool HasAnyAfter(DateTime time) => Since(time).Exists(file => file.LastWriteTimeUtc > time && IsSurelyRotated(file));

    /// <summary>Opens the oldest rotated file that was written since a time; null if there is none.</summary>
    public RotatedFile? OpenFirstSince(DateTime time) => OpenFirst(() => (Since(time), null));

    /// <summary>Opens the rotated file that follows one that was read to its end; null if the followed path is next.</summary>
    public RotatedFile? OpenNext(SafeFileHandle finished, FileFingerprint content) => OpenFirst(() =>
    {
        DateTime time = File.GetLastWriteTimeUtc(finished);
        List<FileInfo> since = Since(time);
        int later = since.Count(file => file.LastWriteTimeUtc == time);
        int own = since[..later].FindLastIndex(file => IsSame(file, content));
        if (own < 0)
        {
            own = since.FindIndex(later, file => IsCompressed(file) && IsSame(file, content)); // compression may give it a new time
        }

        return own < 0 ? (since[later..], null) : ([.. since.Where((_, at) => at != own && (at > own || at >= later))], since[own]);
    });

    private static bool IsCompressed(FileInfo file) => file.Extension is ".gz" or ".bz2" or ".xz" or ".zst" or ".zip";

    private static string PlainName(FileInfo file) => IsCompressed(file) ? file.Name[..^file.Extension.Length] : file.Name;

    private static string WithoutDigits(FileInfo file) => string.Concat(PlainName(file).Where(c => !char.IsDigit(c)));

    /// <summary>For files of the same time: app.log.2 is older than app.log.1. Names with dates are ordered as text.</summary>
    private static int Generation(FileInfo file) =>
        Path.GetExtension(PlainName(file)) is { Length: > 1 and < 6 } suffix && int.TryParse(suffix[1..], out int number) ? number : 0;

    private static RotatedFile? FirstMatch(IEnumerable<FileInfo> files, FileFingerprint mark)
    {
        foreach (FileInfo file in files.OrderByDescending(file => file.LastWriteTimeUtc))
        {
            SafeFileHandle? handle = TryOpen(file, out _);
            if (handle is not null && mark.Matches(handle))
            {
                return new RotatedFile(handle, file.Name);
            }

            handle?.Dispose();
        }

        return null;
    }

    private static bool IsSame(FileInfo file, FileFingerprint content)
    {
        using SafeFileHandle? handle = TryOpen(file, out _);
        return handle is not null && RandomAccess.GetLength(handle) == content.Bytes && content.Matches(handle);
    }

    /// <summary>Returns null and the reason if the file cannot be read, and null without one if it was renamed meanwhile.</summary>
    private static SafeFileHandle? TryOpen(FileInfo file, out string? problem)
    {
        problem = IsCompressed(file) && file.Extension != ".gz" ? "only gzip is decompressed" : null;
        try
        {
            SafeFileHandle? handle = problem is null ? FollowedFile.Open(file.FullName) : null;
            return handle is not null && IsCompressed(file) ? Decompress(handle) : handle;
        }
        catch (Exception e) when (e is UnauthorizedAccessException or InvalidDataException or IOException)
        {
            problem = e.Message;
            return null;
        }
    }

    /// <summary>Closes the compressed file. The result has its time, and is deleted when it is closed.</summary>
    private static SafeFileHandle Decompress(SafeFileHandle compressed)
    {
        using var gzip = new GZipStream(new FileStream(compressed, FileAccess.Read), CompressionMode.Decompress);
        SafeFileHandle plain = File.OpenHandle(
            Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, FileOptions.DeleteOnClose);
        try
        {
            var buffer = new byte[64 * 1024];
            long position = 0;
            while (gzip.Read(buffer) is > 0 and int read)
            {
                RandomAccess.Write(plain, buffer.AsSpan(0, read), position);
                position += read;
            }

            File.SetLastWriteTimeUtc(plain, File.GetLastWriteTimeUtc(compressed));
            return plain;
        }
        catch
        {
            plain.Dispose();
            throw;
        }
    }

    /// <param name="list">Lists the files that are left, and the one before them, whose name shows how files are rotated here.</param>
    private RotatedFile? OpenFirst(Func<(List<FileInfo> Files, FileInfo? Previous)> list)
    {
        (List<FileInfo> files, FileInfo? previous) = list();
        foreach (FileInfo file in files)
        {
            if (!IsSurelyRotated(file) && (previous is null || WithoutDigits(file) != WithoutDigits(previous)))
            {
                if (previous is null)
                {
                    onMissed(file.Name, "it may be another writer's");
                }

                continue;
            }

            SafeFileHandle? handle = TryOpen(file, out string? problem);
            if (problem is not null)
            {
                onMissed(file.Name, problem);
                continue;
            }

            if (handle is not null && File.GetLastWriteTimeUtc(handle) == file.LastWriteTimeUtc)
            {
                return new RotatedFile(handle, file.Name);
            }

            handle?.Dispose();
            return OpenFirst(list); // a rotation has shifted the names
        }

        return null;
    }

    /// <summary>Oldest first. A file that is being compressed counts once.</summary>
    private List<FileInfo> Since(DateTime time)
    {
        FileInfo[] numbered =
            [.. Siblings().Where(file => PlainName(file).Where(char.IsLetter).SequenceEqual(_ownName.Where(char.IsLetter)))];
        return
        [
            .. numbered
                .Where(file => file.LastWriteTimeUtc >= time)
                .Where(file => !IsCompressed(file) || !numbered.Any(other => other.Name == PlainName(file)))
                .OrderBy(file => file.LastWriteTimeUtc).ThenByDescending(Generation).ThenBy(file => file.Name, StringComparer.Ordinal),
        ];
    }

    /// <summary>True for app.log.1 and app.log-20260214. False for app2.log, which may be another writer's.</summary>
    private bool IsSurelyRotated(FileInfo file) =>
        file.Name.StartsWith(_ownName, StringComparison.Ordinal) && file.Name[_ownName.Length] is '.' or '-';

    private IEnumerable<FileInfo> Siblings()
    {
        string stem = Path.GetFileNameWithoutExtension(path);
        return (new FileInfo(path).Directory is { Exists: true } directory ? directory.EnumerateFiles() : [])
            .Where(file => file.Name.StartsWith(stem, StringComparison.Ordinal) && file.Name != _ownName)
            .Where(file => file is { Exists: true, Length: > 0, LinkTarget: null });
    }
}
