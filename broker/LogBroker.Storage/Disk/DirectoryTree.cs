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
    /// Removes a directory. If the volume has put its own entries into it (an open file on NFS, a NAS index), it stays and the next start
    /// tries again.
    /// </summary>
    public static void Delete(IDisk disk, string path)
    {
        foreach (DiskEntry entry in disk.List(path).Where(e => !VolumeEntry.IsKnown(e.Name)))
        {
            if (entry.IsDirectory)
            {
                Delete(disk, path + "/" + entry.Name);
            }
            else
            {
                disk.DeleteFile(path + "/" + entry.Name);
            }
        }

        try
        {
            disk.DeleteDirectory(path);
        }
        catch (DiskFailedException e) when (e.Errno == LinuxErrno.Enotempty)
        {
            // The directory stays because the volume has its own entries in it.
        }
    }
}
