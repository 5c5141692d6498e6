using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace LogBroker.Storage;

/// <summary>
/// The system calls of <see cref="OsDisk"/>, called directly because .NET's own wrappers hide a failed sync. Each returns -1 and
/// leaves errno, which must be read immediately. Linux with glibc, x64 and arm64.
/// </summary>
[SupportedOSPlatform("linux")]
internal static unsafe partial class Posix
{
    public const int OpenReadOnly = 0;
    public const int OpenReadWrite = 2;
    public const int OpenCreate = 0x40;
    public const int OpenExclusive = 0x80;
    public const int OpenNoAccessTime = 0x40000;
    public const int OpenCloseOnExec = 0x80000;
    public const int SetStatusFlags = 4;

    /// <summary>O_DIRECT, whose value depends on the processor.</summary>
    public static readonly int OpenDirect = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x10000 : 0x4000;

    public const int SeekEnd = 2;
    public const int SeekData = 3;

    /// <summary>For <see cref="PReadV2"/>: fails instead of waiting for the disk (RWF_NOWAIT).</summary>
    public const int ReadNoWait = 8;

    /// <summary>For <see cref="FControl"/>: duplicates a descriptor, with close-on-exec (F_DUPFD_CLOEXEC).</summary>
    public const int DuplicateClosedOnExec = 1030;

    public const int SetSignal = 10;
    public const int SignalUrgent = 23;
    public const int SetLease = 1024;
    public const int LeaseWrite = 1;
    public const int LeaseNone = 2;

    public const uint SyncRangeWrite = 2;
    public const uint SyncRangeWriteAndWait = 7;
    public const int LockSharedNonBlocking = 5;
    public const int LockExclusiveNonBlocking = 6;
    public const int LockRelease = 8;

    public const int AtWorkingDirectory = -100;
    public const int AtEmptyPath = 0x1000;
    public const uint StatLinks = 0x4;
    public const uint StatBlocks = 0x400;
    public const uint StatDirectAlignment = 0x2000;
    public const int StatBlockBytes = 512;
    public const uint StatBirth = 0x800;
    public const ulong StatMountRoot = 0x2000;

    public const int ProtectNone = 0;
    public const int ProtectRead = 1;
    public const int MapShared = 1;
    public const int MapPrivateAnonymous = 0x22;
    public const int AdviseSequential = 2;
    public const int AdviseWillNeed = 3;
    public const int AdviseDontNeed = 4;
    public const int AdvisePopulateRead = 22;

    /// <summary>The type that <see cref="StatFs"/> reports for overlayfs.</summary>
    public const uint FileSystemOverlay = 0x794C7630;

    public const int LimitOfAddressSpace = 9;

    private const int LimitOfFiles = 7;

    /// <summary>Largest number of parts of one gather write (IOV_MAX).</summary>
    public const int GatherPartsMax = 1024;

    private const string LibC = "libc";

    /// <summary>
    /// With LOGBROKER_LIBC=preload in the environment the symbols come from the running program, so that a library loaded with
    /// LD_PRELOAD sees the calls; used by fault tests.
    /// </summary>
    static Posix()
    {
        if (Environment.GetEnvironmentVariable("LOGBROKER_LIBC") == "preload")
        {
            NativeLibrary.SetDllImportResolver(
                typeof(Posix).Assembly,
                (name, _, _) => name == LibC ? NativeLibrary.GetMainProgramHandle() : 0);
        }
    }

    /// <summary>File descriptors that the process may have now (RLIMIT_NOFILE).</summary>
    public static long DescriptorsMax =>
        GetLimit(LimitOfFiles, out ResourceLimit limit) == 0 ? (long)Math.Min(limit.Soft, long.MaxValue) : long.MaxValue;

    [StructLayout(LayoutKind.Sequential)]
    public struct ResourceLimit
    {
        public ulong Soft;
        public ulong Hard;
    }

    [StructLayout(LayoutKind.Sequential)]
    public struct IoVector
    {
        public byte* Base;
        public nint Length;
    }

    /// <summary>The fields of the <see cref="StatX"/> result that are requested.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    public struct FileStatus
    {
        [FieldOffset(0)]
        public uint Mask;

        [FieldOffset(8)]
        public ulong Attributes;

        [FieldOffset(16)]
        public uint Links;

        [FieldOffset(48)]
        public long Blocks;

        [FieldOffset(80)]
        public long BirthSeconds;

        [FieldOffset(88)]
        public uint BirthNanoseconds;

        /// <summary>The major and the minor number of the file system's device.</summary>
        [FieldOffset(136)]
        public ulong Device;

        /// <summary>0 if the file has no direct I/O.</summary>
        [FieldOffset(156)]
        public uint DirectOffsetAlignment;
    }

    /// <summary>The part of the result of <see cref="StatFs"/> that is used.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    public struct FileSystemStatus
    {
        [FieldOffset(0)]
        public uint Type;

        /// <summary>The best size for a read or write (f_bsize). It can be far larger than a block.</summary>
        [FieldOffset(8)]
        public long TransferBytes;

        [FieldOffset(16)]
        public long Blocks;

        [FieldOffset(32)]
        public long AvailableBlocks;

        /// <summary>The unit of the block counts (f_frsize).</summary>
        [FieldOffset(72)]
        public long BlockBytes;
    }

    [LibraryImport(LibC, EntryPoint = "statfs", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int StatFs(string path, out FileSystemStatus status);

    [LibraryImport(LibC, EntryPoint = "fstatfs")]
    public static partial int FStatFs(int file, out FileSystemStatus status);

    [LibraryImport(LibC, EntryPoint = "mmap", SetLastError = true)]
    public static partial nint MMap(nint address, nint bytes, int protection, int flags, int file, long at);

    [LibraryImport(LibC, EntryPoint = "munmap")]
    public static partial int MUnmap(nint address, nint bytes);

    [LibraryImport(LibC, EntryPoint = "madvise")]
    public static partial int MAdvise(nint address, nint bytes, int advice);

    [LibraryImport(LibC, EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int StatX(int directory, string path, int flags, uint mask, out FileStatus status);

    [LibraryImport(LibC, EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags, int mode);

    [LibraryImport(LibC, EntryPoint = "close", SetLastError = true)]
    public static partial int Close(int file);

    [LibraryImport(LibC, EntryPoint = "pread", SetLastError = true)]
    public static partial nint PRead(int file, byte* buffer, nint count, long at);

    [LibraryImport(LibC, EntryPoint = "sendfile", SetLastError = true)]
    public static partial nint SendFile(SafeHandle socket, int file, long* from, nint count);

    [LibraryImport(LibC, EntryPoint = "preadv2", SetLastError = true)]
    public static partial nint PReadV2(int file, IoVector* parts, int count, long at, int flags);

    [LibraryImport(LibC, EntryPoint = "pwrite", SetLastError = true)]
    public static partial nint PWrite(int file, byte* buffer, nint count, long at);

    [LibraryImport(LibC, EntryPoint = "pwritev", SetLastError = true)]
    public static partial nint PWriteV(int file, IoVector* parts, int count, long at);

    [LibraryImport(LibC, EntryPoint = "posix_fadvise")]
    public static partial int FAdvise(int file, long at, long bytes, int advice);

    [LibraryImport(LibC, EntryPoint = "ftruncate", SetLastError = true)]
    public static partial int FTruncate(int file, long length);

    [LibraryImport(LibC, EntryPoint = "fdatasync", SetLastError = true)]
    public static partial int FDataSync(int file);

    [LibraryImport(LibC, EntryPoint = "fsync", SetLastError = true)]
    public static partial int FSync(int file);

    [LibraryImport(LibC, EntryPoint = "lseek", SetLastError = true)]
    public static partial long LSeek(int file, long at, int whence);

    [LibraryImport(LibC, EntryPoint = "sync_file_range", SetLastError = true)]
    public static partial int SyncFileRange(int file, long at, long bytes, uint flags);

    [LibraryImport(LibC, EntryPoint = "flock", SetLastError = true)]
    public static partial int FLock(int file, int operation);

    [LibraryImport(LibC, EntryPoint = "getrlimit", SetLastError = true)]
    public static partial int GetLimit(int resource, out ResourceLimit limit);

    [LibraryImport(LibC, EntryPoint = "setpriority", SetLastError = true)]
    public static partial int SetPriority(int which, int who, int niceness);

    [LibraryImport(LibC, EntryPoint = "unlink", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Unlink(string path);

    [LibraryImport(LibC, EntryPoint = "rmdir", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int RmDir(string path);

    [LibraryImport(LibC, EntryPoint = "mkdir", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int MkDir(string path, int mode);

    [LibraryImport(LibC, EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Rename(string from, string to);

    [LibraryImport(LibC, EntryPoint = "fcntl", SetLastError = true)]
    public static partial int FControl(int file, int command, int argument);

    [LibraryImport(LibC, EntryPoint = "_exit")]
    public static partial void ExitNow(int code);
}
