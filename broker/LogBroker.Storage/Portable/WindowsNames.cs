namespace LogBroker.Storage;

/// <summary>
/// Implements the renames and deletes of <see cref="IDisk"/> on Windows. There an open file can be renamed but not replaced, and may keep
/// its name after deletion; a directory with an open file cannot be renamed; and virus scanners and indexers hold files briefly. Throws
/// .NET's exceptions. Thread-safe.
/// </summary>
/// <param name="move">A single OS rename, which replaces a file where it can.</param>
internal sealed class WindowsNames(Action<string, string> move)
{
    private const string ReplacedSuffix = ".replaced";
    private const string DeletedSuffix = ".deleted";

    /// <summary>Prefix of a file that was moved aside: a dot, 32 digits and a dot.</summary>
    private const int PrefixChars = 34;

    /// <summary>The longest wait for a file that another program holds. Waits double from 1 ms, so they total two seconds.</summary>
    private const int WaitMsMax = 1024;

    /// <summary>True for the name of a file that was moved aside.</summary>
    public static bool IsMovedAside(string name) =>
        name.Length > PrefixChars && name[0] == '.' && name[PrefixChars - 1] == '.'
        && Guid.TryParseExact(name.AsSpan(1, PrefixChars - 2), "N", out _)
        && Path.GetExtension(name) is ReplacedSuffix or DeletedSuffix;

    /// <summary>
    /// Adds the prefix that makes Windows take a full path literally, because a topic may be named like a device (<c>con.orders</c>,
    /// <c>aux.1</c>), and the path may be longer than 260 characters. Other paths stay as they are.
    /// </summary>
    public static string ToExtendedLengthPath(string path)
    {
        string[] names = path.Split(['/', '\\'], StringSplitOptions.RemoveEmptyEntries);
        return path is [_, ':', '/' or '\\', _, ..] && !names.Any(name => name is "." or "..") ? @"\\?\" + string.Join('\\', names) : path;
    }

    public void Rename(string from, string to)
    {
        try
        {
            move(from, to);
        }
        catch (Exception e) when (IsInUse(e))
        {
            if (Directory.Exists(from))
            {
                MoveEntries(from, to);
            }
            else if (File.Exists(to))
            {
                Replace(from, to);
            }
            else
            {
                Retry(() => move(from, to));
            }
        }
    }

    /// <summary>Frees the name immediately, even while the file is open.</summary>
    public void Delete(string path) => Discard(MoveAside(path, DeletedSuffix));

    /// <summary>Completes or rolls back the renames that a crash interrupted, recursively.</summary>
    public void Repair(string directory)
    {
        var everywhere = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        foreach (string aside in Directory.GetFiles(directory, ".*", everywhere).Where(path => IsMovedAside(Path.GetFileName(path))))
        {
            string original = Path.Join(Path.GetDirectoryName(aside), Path.GetFileNameWithoutExtension(aside)[PrefixChars..]);
            if (aside.EndsWith(ReplacedSuffix, StringComparison.Ordinal) && !File.Exists(original))
            {
                Retry(() => move(aside, original));
            }
            else
            {
                Discard(aside);
            }
        }
    }

    private static bool IsInUse(Exception e) =>
        PortableErrors.IsDiskError(e) && PortableErrors.ErrnoOf(e) is LinuxErrno.Eacces or LinuxErrno.Eagain;

    private static void Retry(Action change)
    {
        for (int waitMs = 1; ; waitMs *= 2)
        {
            try
            {
                change();
                return;
            }
            catch (Exception e) when (IsInUse(e) && waitMs <= WaitMsMax)
            {
                Thread.Sleep(waitMs);
            }
        }
    }

    private static void Discard(string aside)
    {
        try
        {
            File.Delete(aside);
        }
        catch (Exception e) when (IsInUse(e))
        {
            // The file is hidden, and the next start removes it.
        }
    }

    /// <summary>After a crash between the first two steps the file is missing; <see cref="Repair"/> restores the old one.</summary>
    private void Replace(string from, string to)
    {
        string aside = MoveAside(to, ReplacedSuffix);
        try
        {
            Retry(() => move(from, to));
        }
        catch (Exception e) when (PortableErrors.IsDiskError(e))
        {
            Retry(() => move(aside, to));
            throw;
        }

        // Change the suffix, so that the old file is not restored when the new one is deleted later.
        string deleted = Path.ChangeExtension(aside, DeletedSuffix);
        Retry(() => move(aside, deleted));
        Discard(deleted);
    }

    /// <summary>Moves a directory entry by entry. Not atomic, but only deleted topics need it, and startup removes both halves.</summary>
    private void MoveEntries(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (string entry in Directory.GetFileSystemEntries(from).Where(path => !IsMovedAside(Path.GetFileName(path))))
        {
            Rename(entry, Path.Join(to, Path.GetFileName(entry)));
        }

        try
        {
            Directory.Delete(from);
        }
        catch (Exception e) when (IsInUse(e) || PortableErrors.ErrnoOf(e) == LinuxErrno.Enotempty)
        {
            // The directory is held by a deleted file that is still open, or is a shell's working directory.
        }
    }

    private string MoveAside(string path, string suffix)
    {
        string aside = Path.Join(Path.GetDirectoryName(path), $".{Guid.NewGuid():N}.{Path.GetFileName(path)}{suffix}");
        Retry(() => move(path, aside));
        return aside;
    }
}
