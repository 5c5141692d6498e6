namespace LogBroker.Storage;

/// <summary>Files that are always written whole. No state; any thread.</summary>
public static class SmallFile
{
    /// <summary>Replaces a file atomically through a temporary one. Durable when it returns.</summary>
    /// <exception cref="DiskException">A file operation failed.</exception>
    public static void Replace(IDisk disk, string directory, string name, ReadOnlySpan<byte> content)
    {
        string path = directory + "/" + name;
        string temporary = path + SegmentName.Temporary;
        if (disk.FileExists(temporary))
        {
            disk.DeleteFile(temporary); // left by a crash or a full disk
        }

        using (IDiskFile file = disk.Open(temporary, DiskAccess.CreateNew))
        {
            file.Write(0, content);
            file.Sync();
        }

        disk.Rename(temporary, path);
        disk.SyncDirectory(directory);
    }
}
