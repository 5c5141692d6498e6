namespace LogBroker.Storage;

/// <summary>The error numbers of Linux. <see cref="DiskException.Errno"/> has these on every system.</summary>
internal static class LinuxErrno
{
    public const int Eperm = 1;
    public const int Enoent = 2;
    public const int Eintr = 4;
    public const int Eio = 5;
    public const int Enxio = 6;
    public const int Eagain = 11;
    public const int Enomem = 12;
    public const int Eacces = 13;
    public const int Eexist = 17;
    public const int Einval = 22;
    public const int Enfile = 23;
    public const int Emfile = 24;
    public const int Efbig = 27;
    public const int Enospc = 28;
    public const int Erofs = 30;
    public const int Enosys = 38;
    public const int Enotempty = 39;
    public const int Eopnotsupp = 95;
    public const int Edquot = 122;

    /// <summary>True if the kernel, a sandbox or the file system does not have a call.</summary>
    public static bool IsUnsupported(int errno) => errno is Enosys or Eopnotsupp;
}
