using Microsoft.Win32.SafeHandles;

namespace LogBroker.Cli;

/// <summary>
/// Streams a growing file. A read at the end of the file waits, so a partial line is never read as a whole one. The stream ends
/// when the file is truncated, or when another file has replaced it and this one is fully read. Not thread-safe.
/// </summary>
internal sealed class FollowedFile : InputStream
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A writer may still append to a renamed file, so it is left only after this many polls find nothing new.</summary>
    private const int QuietPolls = 10;

    private const int RewrittenBytesMin = 1024;

    private readonly CommandContext _context;
    private readonly string _path;
    private SafeFileHandle _file;
    private bool _isCopy;
    private bool _hasEnded;
    private bool _isInLeadingZeros;

    /// <param name="context">Provides the clock and stderr.</param>
    /// <param name="path">The path to follow. After a rotation it refers to a new file.</param>
    /// <param name="file">The file to read; the stream closes it.</param>
    /// <param name="isText">True skips the leading zeros left by a writer that keeps its position in a truncated file.</param>
    /// <param name="oldBytes">The bytes that predate the run. No read spans their end: see <see cref="IsPastOldBytes"/>.</param>
    public FollowedFile(CommandContext context, string path, SafeFileHandle file, bool isText, long oldBytes)
    {
        _context = context;
        _path = path;
        _file = file;
        _isInLeadingZeros = isText;
        OldBytes = oldBytes;
    }

    /// <summary>The fingerprint of what was read so far.</summary>
    public FileFingerprint Fingerprint { get; private set; } = FileFingerprint.Empty;

    /// <summary>The file's size when <c>--from end</c> began; otherwise 0.</summary>
    public long OldBytes { get; }

    /// <summary>With <c>-i csv</c>: the header of the previous file, until the reader finds one in this file.</summary>
    public CsvHeader? Header { get; set; }

    /// <summary>True from the first read that asks for more than <see cref="OldBytes"/>.</summary>
    public bool IsPastOldBytes { get; private set; }

    /// <summary>Opens a file so that others may write, rename and delete it; null when it is not there.</summary>
    public static SafeFileHandle? Open(string path)
    {
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Opens the rotated version of a file: a sibling with a similar name that matches the fingerprint.</summary>
    public static (SafeFileHandle File, string Name)? OpenRotated(string path, FileFingerprint mark)
    {
        foreach (FileInfo other in Siblings(path).OrderByDescending(f => f.LastWriteTimeUtc))
        {
            try
            {
                SafeFileHandle? file = Open(other.FullName);
                if (file is not null && mark.Matches(file))
                {
                    return (file, other.Name);
                }

                file?.Dispose();
            }
            catch (UnauthorizedAccessException)
            {
                // Another user's file.
            }
        }

        return null;
    }

    /// <summary>Lists the rotated files written after this one, which the reader has missed. Call it at the end of the file.</summary>
    public string[] MissedRotations() => _isCopy || !Fingerprint.Matches(_file) ? [] :
    [
        .. Siblings(_path).Where(f => f.LastWriteTimeUtc > File.GetLastWriteTimeUtc(_file)).Select(f => f.Name)
            .Where(name => IsNumbered(name, _path)).Order(),
    ];

    /// <summary>Lists the rotated files (this name plus a number or date, perhaps compressed) written since a time, oldest first.</summary>
    public static List<FileInfo> RotatedSince(string path, DateTime time) =>
    [
        .. Siblings(path).Where(f => f.LastWriteTimeUtc >= time).OrderBy(f => f.LastWriteTimeUtc).Where(f =>
            IsNumbered(f.Extension is ".gz" or ".bz2" or ".xz" or ".zst" or ".zip" ? f.Name[..^f.Extension.Length] : f.Name, path)),
    ];

    /// <summary>True for app.log.1 and app.log-20260214. False for app2.log, which may be another writer's.</summary>
    public static bool IsSurelyRotated(string name, string path)
    {
        string own = Path.GetFileName(path);
        return IsNumbered(name, path) && name.StartsWith(own, StringComparison.Ordinal) && name[own.Length] is '.' or '-';
    }

    /// <summary>Waits one poll interval.</summary>
    public static Task PauseAsync(CommandContext context, CancellationToken ct) => Task.Delay(PollInterval, context.Host.Time, ct);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        for (int polls = 0; !_hasEnded;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            IsPastOldBytes |= Fingerprint.Bytes >= OldBytes;
            int wanted = IsPastOldBytes ? buffer.Length : (int)Math.Min(buffer.Length, OldBytes - Fingerprint.Bytes);
            int read = RandomAccess.Read(_file, buffer.Span[..wanted], Fingerprint.Bytes);

            // Order matters: if the old fingerprint still matches afterwards, the bytes and the new one come from the same file.
            if (FileFingerprint.Of(_file, Fingerprint.Bytes + read) is not { } next || !Fingerprint.Matches(_file))
            {
                if (!await IsRewrittenAsync(cancellationToken).ConfigureAwait(false))
                {
                    ContinueInCopy();
                }
            }
            else if (read > 0)
            {
                int zeros = LeadingZeros(buffer.Span[..read]);
                Fingerprint = next;
                if (zeros < read)
                {
                    buffer[zeros..read].CopyTo(buffer);
                    return read - zeros;
                }
            }
            else
            {
                IsPastOldBytes = true;
                polls = HasSuccessor() ? polls + 1 : 0;
                _hasEnded = _isCopy || (polls > QuietPolls && !TryContinueInReplacement());
                await PauseAsync(_context, cancellationToken).ConfigureAwait(false);
            }
        }

        return 0;
    }

    protected override void Dispose(bool disposing)
    {
        _file.Dispose();
        base.Dispose(disposing);
    }

    private static bool IsNumbered(string name, string path) =>
        name.Where(char.IsLetter).SequenceEqual(Path.GetFileName(path).Where(char.IsLetter));

    private static IEnumerable<FileInfo> Siblings(string path)
    {
        var followed = new FileInfo(path);
        string stem = Path.GetFileNameWithoutExtension(path);
        return (followed.Directory is { Exists: true } directory ? directory.EnumerateFiles() : [])
            .Where(f => f.Name.StartsWith(stem, StringComparison.Ordinal) && f.Name != followed.Name)
            .Where(f => f is { Exists: true, Length: > 0, LinkTarget: null });
    }

    /// <summary>Counts the leading zero bytes to skip. Fewer than four at the file's start are kept, as UTF-16 text may have one.</summary>
    private int LeadingZeros(ReadOnlySpan<byte> bytes)
    {
        _isInLeadingZeros &= Fingerprint.Bytes > 0 || bytes is [0, 0, 0, 0, ..];
        int firstData = _isInLeadingZeros ? bytes.IndexOfAnyExcept((byte)0) : 0;
        int zeros = firstData >= 0 ? firstData : bytes.Length;
        _isInLeadingZeros &= zeros == bytes.Length;
        return zeros;
    }

    /// <summary>
    /// Switches to the file that is now at the path, if it starts with the bytes already read: rsync and editors replace a file that way.
    /// Does not switch after a rotation, because identical lines are then new records.
    /// </summary>
    private bool TryContinueInReplacement()
    {
        SafeFileHandle? atPath = Open(_path);
        if (atPath is null || Fingerprint.Bytes == 0 || !Fingerprint.Matches(atPath) || WasRotated())
        {
            atPath?.Dispose();
            return false;
        }

        _file.Dispose();
        _file = atPath;
        return true;
    }

    /// <summary>Waits briefly for a truncated file to regain the content already read, as happens when cp overwrites it.</summary>
    private async Task<bool> IsRewrittenAsync(CancellationToken ct)
    {
        // A short file may well receive the same lines again as new records.
        if (Fingerprint.Bytes < RewrittenBytesMin || WasRotated())
        {
            return false;
        }

        for (int polls = 0; polls < QuietPolls && RandomAccess.GetLength(_file) < Fingerprint.Bytes; polls++)
        {
            await PauseAsync(_context, ct).ConfigureAwait(false);
        }

        return Fingerprint.Matches(_file);
    }

    /// <summary>
    /// True if a sibling with a number or date in its name holds the bytes already read. A backup like app.log~ does not count.
    /// </summary>
    private bool WasRotated()
    {
        (SafeFileHandle File, string Name)? rotated = OpenRotated(_path, Fingerprint);
        rotated?.File.Dispose();
        return rotated?.Name.Count(char.IsDigit) > Path.GetFileName(_path).Count(char.IsDigit);
    }

    /// <summary>Handles truncation. If the file was copied first (copytruncate), continues with the unread rest in the copy.</summary>
    private void ContinueInCopy()
    {
        if (!_isCopy && OpenRotated(_path, Fingerprint) is var (copy, name))
        {
            _context.Info($"{_path} was truncated; its rest is read from {name}");
            _file.Dispose();
            _file = copy;
            _isCopy = true;
        }
        else
        {
            _context.Info($"{_path} was truncated");
            _hasEnded = true;
        }
    }

    /// <summary>
    /// True if another, non-empty file is now at the path. While that file is empty, the writer may not have switched yet.
    /// </summary>
    private bool HasSuccessor()
    {
        try
        {
            using SafeFileHandle? atPath = Open(_path);
            if (atPath is null)
            {
                return false;
            }

            long length = RandomAccess.GetLength(atPath);
            return length > 0
                && (length != Fingerprint.Bytes || !Fingerprint.Matches(atPath)
                    || File.GetLastWriteTimeUtc(atPath) != File.GetLastWriteTimeUtc(_file));
        }
        catch (UnauthorizedAccessException) when (new FileInfo(_path) is { Exists: true, Length: 0 })
        {
            return false; // rotation creates the file before it sets the owner
        }
    }
}
