using System.IO.Enumeration;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace LogBroker.Storage;

/// <summary>
/// File access through Linux system calls. Failed writes and syncs become exceptions with their errno. Only calls that a signal interrupted
/// before they did anything are retried. Thread-safe.
/// </summary>
[SupportedOSPlatform("linux")]
public sealed class OsDisk : IDisk
{
    private const int ModeFile = 0b110_100_000;
    private const int ModeDirectory = 0b111_101_000;

    private volatile bool _extendsFiles = true;

    public IDiskFile Open(string path, DiskAccess access)
    {
        int flags = access switch
        {
            DiskAccess.ReadOnly => Posix.OpenReadOnly,
            DiskAccess.ReadWrite => Posix.OpenReadWrite,
            _ => Posix.OpenReadWrite | Posix.OpenCreate | Posix.OpenExclusive,
        };
        int handle = OpenHandle(path, flags, "open");

        // Otherwise each read after an append changes the inode, also with relatime. It is refused unless we own the file.
        _ = Posix.FControl(handle, Posix.SetStatusFlags, Posix.OpenNoAccessTime);
        return new OsDiskFile(path, handle) { CanExtend = _extendsFiles };
    }

    public bool FileExists(string path) => File.Exists(path);

    public bool DirectoryExists(string path) => Directory.Exists(path);

    /// <summary>Linux marks the root of a mount since 5.8. Before that only another device shows it, which a bind mount may lack.</summary>
    public bool IsLinkOrMountPoint(string path)
    {
        if (new FileInfo(path).LinkTarget is not null)
        {
            return true;
        }

        return Posix.StatX(Posix.AtWorkingDirectory, path, 0, 0, out Posix.FileStatus own) == 0
            && Posix.StatX(Posix.AtWorkingDirectory, path + "/..", 0, 0, out Posix.FileStatus parent) == 0
            && ((own.Attributes & Posix.StatMountRoot) != 0 || own.Device != parent.Device);
    }

    public IReadOnlyList<DiskEntry> List(string directory)
    {
        var entries = new List<DiskEntry>();
        Scan(directory, entries.Add);
        entries.Sort((a, b) => string.CompareOrdinal(a.Name, b.Name));
        return entries;
    }

    public void Scan(string directory, Action<DiskEntry> add)
    {
        try
        {
            var entries = new FileSystemEnumerable<DiskEntry>(
                directory,
                static (ref entry) => new DiskEntry(entry.FileName.ToString(), entry.IsDirectory),
                new EnumerationOptions { AttributesToSkip = 0, IgnoreInaccessible = false });
            foreach (DiskEntry entry in entries)
            {
                add(entry);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw PortableErrors.ReadFailure("readdir", directory, e);
        }
    }

    public void CreateDirectory(string path)
    {
        if (Posix.MkDir(path, ModeDirectory) != 0)
        {
            int errno = Marshal.GetLastPInvokeError();
            if (errno != LinuxErrno.Eexist)
            {
                throw Failure("mkdir", path, errno);
            }
        }
    }

    public void DeleteDirectory(string path) => Require(Posix.RmDir(path), "rmdir", path);

    public void DeleteFile(string path)
    {
        if (Posix.Unlink(path) != 0)
        {
            int errno = Marshal.GetLastPInvokeError();
            if (errno != LinuxErrno.Enoent)
            {
                throw Failure("unlink", path, errno);
            }
        }
    }

    public void Rename(string from, string to) => Require(Posix.Rename(from, to), "rename", from);

    public void SyncDirectory(string path)
    {
        int handle = OpenHandle(path, Posix.OpenReadOnly, "open");
        int result = Posix.FSync(handle);
        int errno = Marshal.GetLastPInvokeError();
        _ = Posix.Close(handle);
        if (result != 0)
        {
            throw SyncFailure("fsync", path, errno);
        }
    }

    public DiskSpace Space(string path)
    {
        Posix.FileSystemStatus status;
        while (Posix.StatFs(path, out status) != 0)
        {
            int errno = Marshal.GetLastPInvokeError();
            if (LinuxErrno.IsUnsupported(errno))
            {
                return DiskSpace.Unlimited;
            }

            if (errno != LinuxErrno.Eintr)
            {
                throw Failure("statfs", path, errno);
            }
        }

        return DiskSpace.OfBlocks(status.AvailableBlocks, status.Blocks, status.BlockBytes > 0 ? status.BlockBytes : status.TransferBytes);
    }

    public long CreationTimeOf(string path) =>
        Posix.StatX(Posix.AtWorkingDirectory, path, 0, Posix.StatBirth, out Posix.FileStatus status) == 0
            && (status.Mask & Posix.StatBirth) != 0
            ? (status.BirthSeconds * 1_000_000_000) + status.BirthNanoseconds
            : 0;

    public MappingLimit MappingLimitOf(string directory) => OsMappingLimit.Of(directory);

    public string? ProbeHoles(string directory)
    {
        string? reason = HoleProbe.Run(new OsDisk(), directory);
        _extendsFiles = reason is null;
        return reason;
    }

    public IDisposable? TryLock(string path)
    {
        int handle = OpenHandle(path, Posix.OpenReadWrite | Posix.OpenCreate, "open");
        if (Posix.FLock(handle, Posix.LockExclusiveNonBlocking) == 0)
        {
            return new OsFileLock(handle);
        }

        int errno = Marshal.GetLastPInvokeError();
        _ = Posix.Close(handle);
        return errno == LinuxErrno.Eagain ? null : throw Failure("flock", path, errno);
    }

    /// <summary>Needs only the permission to read the file, so it also works on a read-only mount.</summary>
    public bool IsLocked(string path)
    {
        if (!FileExists(path))
        {
            return false;
        }

        int handle = OpenHandle(path, Posix.OpenReadOnly, "open");
        using var probe = new OsFileLock(handle);
        return Posix.FLock(handle, Posix.LockSharedNonBlocking) != 0 && Marshal.GetLastPInvokeError() == LinuxErrno.Eagain;
    }

    /// <summary>Maps the errno of a failed change to an exception.</summary>
    internal static DiskException Failure(string operation, string path, int errno) => errno switch
    {
        LinuxErrno.Enospc or LinuxErrno.Edquot => new DiskFullException(operation, path, errno),
        LinuxErrno.Emfile or LinuxErrno.Enfile or LinuxErrno.Enomem => new DiskBusyException(operation, path, errno, DescribeErrno(errno)),
        _ => new DiskFailedException(operation, path, errno, DescribeErrno(errno)),
    };

    /// <summary>A failed sync is final whatever the errno, a full disk included.</summary>
    internal static DiskFailedException SyncFailure(string operation, string path, int errno) =>
        new(operation, path, errno, DescribeErrno(errno));

    internal static string DescribeErrno(int errno) => errno == LinuxErrno.Emfile
        ? $"too many open files, the process may have {Posix.DescriptorsMax} (RLIMIT_NOFILE: ulimit -n, or LimitNOFILE of its unit)"
        : Marshal.GetPInvokeErrorMessage(errno);

    private static int OpenHandle(string path, int flags, string operation)
    {
        while (true)
        {
            int handle = Posix.Open(path, flags | Posix.OpenCloseOnExec, ModeFile);
            if (handle >= 0)
            {
                return handle;
            }

            int errno = Marshal.GetLastPInvokeError();
            if (errno != LinuxErrno.Eintr)
            {
                throw Failure(operation, path, errno);
            }
        }
    }

    private static void Require(int result, string operation, string path)
    {
        if (result != 0)
        {
            throw Failure(operation, path, Marshal.GetLastPInvokeError());
        }
    }
}
