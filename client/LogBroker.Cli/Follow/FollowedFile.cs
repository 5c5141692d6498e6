using Microsoft.Win32.SafeHandles;

namespace LogBroker.Cli;

/// <summary>
/// The bytes of a file that grows. At the end of the file a read waits, so half a line is never taken for a whole one. The stream ends
/// when the file is truncated, or when another one has taken its name and everything of this one is read. Not thread-safe.
/// </summary>
internal sealed class FollowedFile : InputStream
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>A writer may still finish its lines in a file that was renamed: so many looks must find nothing new.</summary>
    private const int QuietLooks = 10;

    private const int RewrittenBytesMin = 1024;

    private readonly CommandContext _context;
    private readonly string _path;
    private SafeFileHandle _file;
    private bool _isCopy;
    private bool _isOver;
    private bool _isInHole;

    /// <param name="context">Has the clock, and takes notes.</param>
    /// <param name="path">The name that is followed.</param>
    /// <param name="file">What is read; the stream closes it.</param>
    /// <param name="isText">True leaves out the zeros in front that a writer leaves when it keeps its place in a truncated file.</param>
    /// <param name="oldBytes">So many are read before any other: see <see cref="IsBeyondOld"/>.</param>
    public FollowedFile(CommandContext context, string path, SafeFileHandle file, bool isText, long oldBytes)
    {
        _context = context;
        _path = path;
        _file = file;
        _isInHole = isText;
        OldBytes = oldBytes;
    }

    /// <summary>What was read so far.</summary>
    public FileMark Mark { get; private set; } = FileMark.Empty;

    /// <summary>What the file had when <c>--from end</c> began; else 0.</summary>
    public long OldBytes { get; }

    /// <summary>With <c>-i csv</c>: the header of the file before, until the reader finds one in this file.</summary>
    public CsvHeader? Header { get; set; }

    /// <summary>True from the first read that asks for more than <see cref="OldBytes"/>.</summary>
    public bool IsBeyondOld { get; private set; }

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

    /// <summary>Opens what rotation has made of a file: one beside it whose name begins alike, with the bytes of the mark.</summary>
    public static (SafeFileHandle File, string Name)? OpenRotated(string path, FileMark mark)
    {
        foreach (FileInfo other in Beside(path).OrderByDescending(f => f.LastWriteTimeUtc))
        {
            try
            {
                SafeFileHandle? file = Open(other.FullName);
                if (file is not null && mark.IsOf(file))
                {
                    return (file, other.Name);
                }

                file?.Dispose();
            }
            catch (UnauthorizedAccessException)
            {
                // Somebody else's file.
            }
        }

        return null;
    }

    /// <summary>At the end: files with this name and a number or date that were written later. Rotation was quicker than reading.</summary>
    public string[] Overtakers() => _isCopy || !Mark.IsOf(_file) ? [] :
    [
        .. Beside(_path).Where(f => f.LastWriteTimeUtc > File.GetLastWriteTimeUtc(_file)).Select(f => f.Name)
            .Where(name => IsNumbered(name, _path)).Order(),
    ];

    /// <summary>Files with this name and a number or date, also compressed, that were written since a time. The oldest is first.</summary>
    public static List<FileInfo> RotatedSince(string path, DateTime time) =>
    [
        .. Beside(path).Where(f => f.LastWriteTimeUtc >= time).OrderBy(f => f.LastWriteTimeUtc).Where(f =>
            IsNumbered(f.Extension is ".gz" or ".bz2" or ".xz" or ".zst" or ".zip" ? f.Name[..^f.Extension.Length] : f.Name, path)),
    ];

    /// <summary>True for app.log.1 and app.log-20260214. False for app2.log, which may be another writer's.</summary>
    public static bool IsSurelyRotated(string name, string path) =>
        IsNumbered(name, path) && Path.GetFileName(path) is var own && name.StartsWith(own, StringComparison.Ordinal)
        && name[own.Length] is '.' or '-';

    /// <summary>Waits until it is time to look at a file again.</summary>
    public static Task PauseAsync(CommandContext context, CancellationToken ct) => Task.Delay(LookEvery, context.Host.Time, ct);

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        for (int looks = 0; !_isOver;)
        {
            cancellationToken.ThrowIfCancellationRequested();
            IsBeyondOld |= Mark.Bytes >= OldBytes;
            int wanted = IsBeyondOld ? buffer.Length : (int)Math.Min(buffer.Length, OldBytes - Mark.Bytes);
            int read = RandomAccess.Read(_file, buffer.Span[..wanted], Mark.Bytes);

            // In this order: when the old mark still holds, the bytes and the new mark are of the same file.
            if (FileMark.Of(_file, Mark.Bytes + read) is not { } next || !Mark.IsOf(_file))
            {
                if (!await IsRewrittenAsync(cancellationToken).ConfigureAwait(false))
                {
                    GoOnInCopy();
                }
            }
            else if (read > 0)
            {
                int zeros = LeadingZeros(buffer.Span[..read]);
                Mark = next;
                if (zeros < read)
                {
                    buffer[zeros..read].CopyTo(buffer);
                    return read - zeros;
                }
            }
            else
            {
                IsBeyondOld = true;
                looks = HasSuccessor() ? looks + 1 : 0;
                _isOver = _isCopy || (looks > QuietLooks && !TryContinueInReplacement());
                await PauseAsync(_context, cancellationToken).ConfigureAwait(false);
            }
        }

        return 0;
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        _file.Dispose();
        base.Dispose(disposing);
    }

    private static bool IsNumbered(string name, string path) =>
        name.Where(char.IsLetter).SequenceEqual(Path.GetFileName(path).Where(char.IsLetter));

    private static IEnumerable<FileInfo> Beside(string path)
    {
        var followed = new FileInfo(path);
        string stem = Path.GetFileNameWithoutExtension(path);
        return (followed.Directory is { Exists: true } directory ? directory.EnumerateFiles() : [])
            .Where(f => f.Name.StartsWith(stem, StringComparison.Ordinal) && f.Name != followed.Name)
            .Where(f => f is { Exists: true, Length: > 0, LinkTarget: null });
    }

    /// <summary>Text may begin with one zero, in UTF-16, but not with four.</summary>
    private int LeadingZeros(ReadOnlySpan<byte> bytes)
    {
        _isInHole &= Mark.Bytes > 0 || bytes is [0, 0, 0, 0, ..];
        int zeros = !_isInHole ? 0 : bytes.IndexOfAnyExcept((byte)0) is >= 0 and var first ? first : bytes.Length;
        _isInHole &= zeros == bytes.Length;
        return zeros;
    }

    /// <summary>
    /// Changes over to the file that has taken the name, when it begins with what was read: rsync and editors replace a file that way.
    /// After a rotation the same lines are new ones.
    /// </summary>
    private bool TryContinueInReplacement()
    {
        SafeFileHandle? named = Open(_path);
        if (named is null || Mark.Bytes == 0 || !Mark.IsOf(named) || WasRotated())
        {
            named?.Dispose();
            return false;
        }

        _file.Dispose();
        _file = named;
        return true;
    }

    /// <summary>Waits a moment for a truncated file to get back what was read of it, as it does when cp overwrites it.</summary>
    private async Task<bool> IsRewrittenAsync(CancellationToken ct)
    {
        // A short file may well get the same lines again as new ones.
        if (Mark.Bytes < RewrittenBytesMin || WasRotated())
        {
            return false;
        }

        for (int looks = 0; looks < QuietLooks && RandomAccess.GetLength(_file) < Mark.Bytes; looks++)
        {
            await PauseAsync(_context, ct).ConfigureAwait(false);
        }

        return Mark.IsOf(_file);
    }

    /// <summary>True when a file with a number or date in its name has what was read. A backup such as app.log~ does not count.</summary>
    private bool WasRotated()
    {
        (SafeFileHandle File, string Name)? rotated = OpenRotated(_path, Mark);
        rotated?.File.Dispose();
        return rotated?.Name.Count(char.IsDigit) > Path.GetFileName(_path).Count(char.IsDigit);
    }

    /// <summary>The file was truncated. Where it was copied first, the copy has what was not read yet.</summary>
    private void GoOnInCopy()
    {
        if (!_isCopy && OpenRotated(_path, Mark) is var (copy, name))
        {
            _context.Note($"{_path} was truncated; its rest is read from {name}");
            _file.Dispose();
            (_file, _isCopy) = (copy, true);
        }
        else
        {
            _context.Note($"{_path} was truncated");
            _isOver = true;
        }
    }

    /// <summary>True when the name is another file's, and that has bytes: until then the writer may not have changed over.</summary>
    private bool HasSuccessor()
    {
        try
        {
            using SafeFileHandle? named = Open(_path);
            return named is not null && RandomAccess.GetLength(named) is > 0 and var length
                && (length != Mark.Bytes || !Mark.IsOf(named) || File.GetLastWriteTimeUtc(named) != File.GetLastWriteTimeUtc(_file));
        }
        catch (UnauthorizedAccessException) when (new FileInfo(_path) is { Exists: true, Length: 0 })
        {
            return false; // rotation makes the file first, and gives it its owner then
        }
    }
}
