namespace LogBroker.Storage;

/// <summary>A disk operation failed. The subclass determines how to handle it.</summary>
public abstract class DiskException(string operation, string path, int errno, string reason)
    : IOException($"{operation} {path}: {reason}" + (errno == 0 ? "" : $" (errno {errno})"))
{
    /// <summary>The operation, as the system call is named.</summary>
    public string Operation { get; } = operation;

    /// <summary>The file or directory.</summary>
    public string Path { get; } = path;

    /// <summary>The Linux errno, or 0.</summary>
    public int Errno { get; } = errno;
}

/// <summary>The disk or quota is full. The operation may be retried once space is freed.</summary>
public sealed class DiskFullException(string operation, string path, int errno)
    : DiskException(operation, path, errno, "no space left on the disk");

/// <summary>The process is at a limit (open files, memory). Nothing was changed; the operation may be tried again.</summary>
public sealed class DiskBusyException(string operation, string path, int errno, string reason)
    : DiskException(operation, path, errno, reason);

/// <summary>Bytes could not be read. Other files may be fine.</summary>
public sealed class DiskReadException(string operation, string path, int errno, string reason)
    : DiskException(operation, path, errno, reason);

/// <summary>
/// A write, sync or directory change failed for a reason other than a full disk. The state on disk is unknown, and a later sync may succeed
/// without writing anything, so the process exits and acknowledges nothing more.
/// </summary>
public sealed class DiskFailedException(string operation, string path, int errno, string reason)
    : DiskException(operation, path, errno, reason);
