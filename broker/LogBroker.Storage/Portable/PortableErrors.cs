namespace LogBroker.Storage;

/// <summary>Maps .NET file exceptions to those of <see cref="IDisk"/>. Their HResult is a Windows error or an errno. Pure.</summary>
internal static class PortableErrors
{
    private const int FacilityWin32 = unchecked((int)0x8007_0000);
    private const int ErrnoMax = 4095;

    /// <summary>True for what .NET throws when the system refuses.</summary>
    public static bool IsDiskError(Exception e) => e is IOException or UnauthorizedAccessException;

    /// <summary>Maps a failed change to an exception.</summary>
    public static DiskException Failure(string operation, string path, Exception e) => ErrnoOf(e) switch
    {
        (LinuxErrno.Enospc or LinuxErrno.Edquot) and var errno => new DiskFullException(operation, path, errno),
        (LinuxErrno.Emfile or LinuxErrno.Enfile or LinuxErrno.Enomem) and var errno =>
            new DiskBusyException(operation, path, errno, e.Message),
        var errno => new DiskFailedException(operation, path, errno, e.Message),
    };

    public static DiskReadException ReadFailure(string operation, string path, Exception e) => new(operation, path, ErrnoOf(e), e.Message);

    /// <summary>The Linux errno of a failure, or 0.</summary>
    public static int ErrnoOf(Exception e) => e switch
    {
        FileNotFoundException or DirectoryNotFoundException => LinuxErrno.Enoent,
        UnauthorizedAccessException => LinuxErrno.Eacces,
        ArgumentOutOfRangeException => LinuxErrno.Efbig,
        { HResult: > 0 and <= ErrnoMax } => OfUnix(e.HResult),
        _ when (e.HResult & ~0xffff) == FacilityWin32 => OfWindows(e.HResult & 0xffff),
        _ => 0,
    };

    /// <summary>Converts an errno of this system to the Linux one.</summary>
    public static int OfUnix(int errno) => OperatingSystem.IsLinux() ? errno : OfMacOS(errno);

    /// <summary>The numbers up to 34 are the same everywhere, except for EAGAIN.</summary>
    internal static int OfMacOS(int errno) => errno switch
    {
        35 => LinuxErrno.Eagain,
        66 => LinuxErrno.Enotempty,
        69 => LinuxErrno.Edquot,
        LinuxErrno.Eagain or > 34 => 0,
        _ => errno,
    };

    private static int OfWindows(int error) => error switch
    {
        4 => LinuxErrno.Emfile, // ERROR_TOO_MANY_OPEN_FILES
        5 => LinuxErrno.Eacces, // ERROR_ACCESS_DENIED
        8 or 14 or 1450 => LinuxErrno.Enomem, // ERROR_NOT_ENOUGH_MEMORY, ERROR_OUTOFMEMORY, ERROR_NO_SYSTEM_RESOURCES
        19 => LinuxErrno.Erofs, // ERROR_WRITE_PROTECT
        23 or 1117 => LinuxErrno.Eio, // ERROR_CRC, ERROR_IO_DEVICE
        32 or 33 => LinuxErrno.Eagain, // ERROR_SHARING_VIOLATION, ERROR_LOCK_VIOLATION
        39 or 112 => LinuxErrno.Enospc, // ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL
        80 or 183 => LinuxErrno.Eexist, // ERROR_FILE_EXISTS, ERROR_ALREADY_EXISTS
        145 => LinuxErrno.Enotempty, // ERROR_DIR_NOT_EMPTY
        1295 => LinuxErrno.Edquot, // ERROR_DISK_QUOTA_EXCEEDED
        _ => 0,
    };
}
