using Microsoft.Win32.SafeHandles;

namespace LogBroker.Storage;

/// <summary>
/// A disk that uses only .NET calls, for development on Windows and macOS. Writes survive a process exit, and syncs are the strongest that
/// .NET offers. Directories are synced only on Windows: elsewhere .NET cannot open one. Stateless and thread-safe.
/// </summary>
public sealed class PortableDisk : IDisk
{
    /// <summary>On Windows, an open file can be renamed or deleted only if every handle allows it.</summary>
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    /// <summary>FILE_FLAG_BACKUP_SEMANTICS, with which Windows opens a directory.</summary>
    private const FileOptions BackupSemantics = (FileOptions)0x0200_0000;

    private const UnixFileMode DirectoryMode =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;

    private readonly WindowsNames? _windows;

    /// <summary>The disk of this machine.</summary>
    public PortableDisk()
        : this(OperatingSystem.IsWindows() ? new WindowsNames(Move) : null)
    {
    }

    /// <summary>Uses Windows rename and delete semantics on any system.</summary>
    internal PortableDisk(WindowsNames? windows) => _windows = windows;

    public IDiskFile Open(string path, DiskAccess access) => Change("open", path, at => new PortableFile(path, File.OpenHandle(
        at,
        access == DiskAccess.CreateNew ? FileMode.CreateNew : FileMode.Open,
        access == DiskAccess.ReadOnly ? FileAccess.Read : FileAccess.ReadWrite,
        Shared)));

    public bool FileExists(string path) => File.Exists(SystemPath(path));

    public bool DirectoryExists(string path) => Directory.Exists(SystemPath(path));

    /// <summary>.NET reports links and junctions, but no mount points.</summary>
    public bool IsLinkOrMountPoint(string path) => new DirectoryInfo(path).LinkTarget is not null;

    public IReadOnlyList<DiskEntry> List(string directory)
    {
        try
        {
            return
            [
                .. new DirectoryInfo(SystemPath(directory)).EnumerateFileSystemInfos()
                    .Where(entry => !WindowsNames.IsMovedAside(entry.Name))
                    .Select(entry => new DiskEntry(entry.Name, entry is DirectoryInfo))
                    .OrderBy(entry => entry.Name, StringComparer.Ordinal),
            ];
        }
        catch (Exception e) when (PortableErrors.IsDiskError(e))
        {
            throw PortableErrors.ReadFailure("readdir", directory, e);
        }
    }

    public void CreateDirectory(string path) => Change(
        "mkdir", path, at => OperatingSystem.IsWindows() ? Directory.CreateDirectory(at) : Directory.CreateDirectory(at, DirectoryMode));

    public void DeleteDirectory(string path) => Change("rmdir", path, at => Directory.Delete(at));

    public void DeleteFile(string path)
    {
        if (FileExists(path))
        {
            Change("unlink", path, _windows is null ? File.Delete : _windows.Delete);
        }
    }

    public void Rename(string from, string to)
    {
        Action<string, string> rename = _windows is null ? Move : _windows.Rename;
        Change("rename", from, at => rename(at, SystemPath(to)));
    }

    public void SyncDirectory(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            return;
        }

        try
        {
            using SafeFileHandle directory = File.OpenHandle(SystemPath(path), FileMode.Open, FileAccess.Write, Shared, BackupSemantics);
            PortableFile.Flush(directory);
        }
        catch (Exception e) when (PortableErrors.IsDiskError(e))
        {
            // Other users' directories and network shares cannot be flushed. A failing disk is reported by the next file sync.
        }
    }

    public DiskSpace Space(string path)
    {
        string full = Path.GetFullPath(path);
        if (OperatingSystem.IsWindows() && full.StartsWith(@"\\", StringComparison.Ordinal))
        {
            throw new DiskFailedException("statfs", path, 0, "the free space of a network share is unknown; use a local drive");
        }

        return Change("statfs", path, _ =>
        {
            var drive = new DriveInfo(full);
            return DiskSpace.OfBlocks(BytesOrNegative(() => drive.AvailableFreeSpace), BytesOrNegative(() => drive.TotalSize), 1);
        });
    }

    /// <remarks>On Linux, .NET returns the time of the last change instead.</remarks>
    public long CreationTimeOf(string path) => !OperatingSystem.IsLinux() && DirectoryExists(path)
        ? (Directory.GetCreationTimeUtc(SystemPath(path)) - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick
        : 0;

    /// <remarks>Also repairs renames that a crash interrupted, because the lock gives exclusive use of the directory.</remarks>
    public IDisposable? TryLock(string path) => Change("flock", path, at =>
    {
        SafeFileHandle held;
        try
        {
            held = File.OpenHandle(at, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (PortableErrors.ErrnoOf(e) == LinuxErrno.Eagain)
        {
            return null;
        }

        try
        {
            _windows?.Repair(Path.GetDirectoryName(Path.GetFullPath(at))!);
            return held;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    });

    /// <summary>A single OS rename.</summary>
    internal static void Move(string from, string to)
    {
        if (Directory.Exists(from))
        {
            Directory.Move(from, to);
        }
        else
        {
            File.Move(from, to, overwrite: true);
        }
    }

    /// <summary>.NET throws for a size that is negative as a signed number.</summary>
    private static long BytesOrNegative(Func<long> read)
    {
        try
        {
            return read();
        }
        catch (OverflowException)
        {
            return -1;
        }
    }

    private static string SystemPath(string path) => OperatingSystem.IsWindows() ? WindowsNames.ToExtendedLengthPath(path) : path;

    private static void Change(string operation, string path, Action<string> change) => Change(operation, path, at =>
    {
        change(at);
        return true;
    });

    private static T Change<T>(string operation, string path, Func<string, T> change)
    {
        try
        {
            return change(SystemPath(path));
        }
        catch (Exception e) when (PortableErrors.IsDiskError(e))
        {
            throw PortableErrors.Failure(operation, path, e);
        }
    }
}
