using System.Globalization;

namespace LogBroker.Storage;

/// <summary>Moves directories aside and deletes them recursively. Stateless; any thread.</summary>
internal static class DirectoryTree
{
    /// <summary>Returns prefix + number + suffix, with the lowest number for which no directory exists.</summary>
    public static string UnusedName(IDisk disk, string prefix, string suffix) => Enumerable.Range(1, int.MaxValue - 1)
        .Select(number => string.Create(CultureInfo.InvariantCulture, $"{prefix}{number}{suffix}"))
        .First(path => !disk.DirectoryExists(path));

    /// <summary>
    /// Deletes the broker's own entries of a directory, and then the directory. It stays if it is a link or a mount point, or has other
    /// entries: an operator's copy, an open file on NFS, a NAS index.
    /// </summary>
    public static void Delete(IDisk disk, string path, Func<DiskEntry, bool> isOwn) => Delete(disk, path, isOwn, disk.DeleteFile);

    /// <inheritdoc cref="Delete(IDisk, string, Func{DiskEntry, bool})"/>
    public static void Delete(IDisk disk, string path, Func<DiskEntry, bool> isOwn, Action<string> deleteFile)
    {
        foreach (DiskEntry entry in disk.List(path).Where(isOwn))
        {
            if (entry.IsDirectory)
            {
                Delete(disk, path + "/" + entry.Name, isOwn, deleteFile);
            }
            else
            {
                deleteFile(path + "/" + entry.Name);
            }
        }

        if (disk.IsLinkOrMountPoint(path))
        {
            return;
        }

        try
        {
            disk.DeleteDirectory(path);
        }
        catch (DiskFailedException e) when (e.Errno == LinuxErrno.Enotempty)
        {
            // It has entries that the broker did not write.
        }
    }
}
