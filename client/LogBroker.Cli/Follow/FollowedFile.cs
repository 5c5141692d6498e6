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
    private readonly RotatedFiles _rotated;
    private SafeFileHandle _file;
    private bool _hasEnded;
    private bool _isInLeadingZeros;

    /// <param name="context">Provides the clock and stderr.</param>
    /// <param name="path">The path to follow. After a rotation it refers to a new file.</param>
    /// <param name="rotated">Its rotated versions.</param>
    /// <param name="file">The file to read; the stream closes it.</param>
    /// <param name="isText">True skips the leading zeros left by a writer that keeps its position in a truncated file.</param>
    /// <param name="oldBytes">The bytes that predate the run. No read spans their end: see <see cref="IsPastOldBytes"/>.</param>
    public FollowedFile(CommandContext context, string path, RotatedFiles rotated, SafeFileHandle file, bool isText, long oldBytes)
    {
        _context = context;
        _path = path;
        _rotated = rotated;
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

    /// <summary>True for a file that nobody appends to, so that the stream ends at its end.</summary>
    public bool IsCopy { get; set; }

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

    /// <summary>Opens the rotated file that follows this one; null if there is none. Call it at the end of the file.</summary>
    public RotatedFile? OpenNextRotated() => Fingerprint.Matches(_file) ? _rotated.OpenNext(_file, Fingerprint) : null;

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
                _hasEnded = IsCopy || (polls > QuietPolls && !TryContinueInReplacement());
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
        RotatedFile? rotated = _rotated.Find(Fingerprint);
        rotated?.Handle.Dispose();
        return rotated?.Name.Count(char.IsDigit) > Path.GetFileName(_path).Count(char.IsDigit);
    }

    /// <summary>Handles truncation. If the file was copied first (copytruncate), continues with the unread rest in the copy.</summary>
    private void ContinueInCopy()
    {
        if (!IsCopy && _rotated.Find(Fingerprint) is var (copy, name))
        {
            _context.Info($"{_path} was truncated; its rest is read from {name}");
            _file.Dispose();
            _file = copy;
            IsCopy = true;
        }
        else
        {
            _context.Info($"{_path} was truncated");
            _hasEnded = true;
        }
    }

    /// <summary>
    /// True if another, non-empty file is now at the path, or was rotated since. Until then the writer may not have switched yet.
    /// </summary>
    private bool HasSuccessor()
    {
        try
        {
            using SafeFileHandle? atPath = Open(_path);
            long length = atPath is null ? 0 : RandomAccess.GetLength(atPath);
            if (length == 0)
            {
                return Fingerprint.Bytes > 0 && _rotated.HasAnyAfter(File.GetLastWriteTimeUtc(_file));
            }

            return length != Fingerprint.Bytes || !Fingerprint.Matches(atPath!)
                || File.GetLastWriteTimeUtc(atPath!) != File.GetLastWriteTimeUtc(_file);
        }
        catch (UnauthorizedAccessException) when (new FileInfo(_path) is { Exists: true, Length: 0 })
        {
            return false; // rotation creates the file before it sets the owner
        }
    }
}
