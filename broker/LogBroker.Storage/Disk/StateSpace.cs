namespace LogBroker.Storage;

/// <summary>
/// Ensures that the state store has disk space. RocksDB ends the process if the disk fills up while it opens. Once open, it writes to
/// blocks preallocated for the maximum size of its logs, so a node's state can be written even on a full disk.
/// </summary>
internal static class StateSpace
{
    /// <summary>Bytes that opening the store writes besides its logs: metadata files and the first table file.</summary>
    private const long OpeningBytes = 512 * 1024;

    private const long LogBytesMin = 1 << 20;
    private const long LogBytesMax = 64 << 20;

    /// <summary>The write-ahead logs may take the disk's size divided by this.</summary>
    private const int DiskPerLog = 32;

    /// <summary>Checks that there is enough space to open the store in a directory, and returns the size that its logs may have.</summary>
    /// <exception cref="DiskFullException">There is too little.</exception>
    public static ulong EnsureSpaceToOpen(string directory)
    {
        IDisk disk = HostSystem.Disk;
        string at = disk.DirectoryExists(directory) ? directory : Path.GetDirectoryName(Path.GetFullPath(directory))!;
        if (!disk.DirectoryExists(at))
        {
            throw new DiskFailedException("open", directory, 0, "there is no such directory");
        }

        string[] logs = disk.DirectoryExists(directory) ? Directory.GetFiles(directory, "*.log") : [];
        long needed = OpeningBytes + logs.Sum(log => new FileInfo(log).Length);
        DiskSpace space = disk.Space(at);
        if (space.FreeBytes < needed)
        {
            FreePreallocated(disk, [.. logs, .. Directory.GetFiles(at, "MANIFEST-*")]);
            space = disk.Space(at);
        }

        return space.FreeBytes >= needed
            ? (ulong)LogBytesOn(space)
            : throw new DiskFullException($"open (with {space.FreeBytes} bytes free, {needed} needed)", directory, LinuxErrno.Enospc);
    }

    /// <summary>Whether a new log can be preallocated while the content of the old one is written to a table file.</summary>
    public static bool HasSpaceToFlush(string directory)
    {
        DiskSpace space = HostSystem.Disk.Space(directory);
        return space.FreeBytes >= LogBytesOn(space) + LogBytesMax;
    }

    private static long LogBytesOn(DiskSpace space) => Math.Clamp(space.TotalBytes / DiskPerLog, LogBytesMin, LogBytesMax);

    /// <summary>Frees the blocks that a killed process had preallocated, by setting each file to its own length.</summary>
    private static void FreePreallocated(IDisk disk, string[] paths)
    {
        foreach (string path in paths)
        {
            using IDiskFile file = disk.Open(path, DiskAccess.ReadWrite);
            try
            {
                file.SetLength(file.Length);
            }
            catch (DiskFullException)
            {
                // Some file systems need free space even for this.
            }
        }
    }
}
