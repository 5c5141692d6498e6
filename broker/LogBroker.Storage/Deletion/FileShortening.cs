namespace LogBroker.Storage;

/// <summary>Frees the space of a deleted file in steps, by truncating it from its end. Stateless.</summary>
internal static class FileShortening
{
    /// <summary>
    /// Shortens an open file until it has at most one step's bytes, and reports the bytes of each step. It leaves a file alone that has a
    /// name or another user. Returns the bytes that closing the file will free.
    /// </summary>
    /// <exception cref="DiskFailedException">A sync or a truncation failed.</exception>
    public static long Shorten(IDisk disk, IDiskFile file, DeletionSettings settings, Action<long> onStep)
    {
        if (!file.IsLastReference)
        {
            return 0;
        }

        long bytes = Math.Min(file.Length, file.AllocatedBytes); // an active segment ends in a hole
        if (!settings.ShortensFiles)
        {
            return bytes;
        }

        long stepBytes = settings.StepBytes;
        try
        {
            if (bytes > stepBytes)
            {
                SyncRemoval(disk, file.Path);
            }

            while (bytes > stepBytes)
            {
                // A cut inside a page or folio would zero its rest, which sendfile may have queued in a socket.
                long shorter = (bytes - 1) / stepBytes * stepBytes;
                file.SetLength(shorter);
                onStep(bytes - shorter);
                bytes = shorter;
            }
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            // btrfs needs free space to truncate a file, and the sync needs a descriptor. Closing the file needs neither.
        }

        return bytes;
    }

    /// <summary>
    /// Makes the removal of a name durable, or that of its directory if that is gone too. Otherwise a power failure could bring the name
    /// back, with a shortened file.
    /// </summary>
    private static void SyncRemoval(IDisk disk, string path)
    {
        string directory = path[..path.LastIndexOf('/')];
        try
        {
            disk.SyncDirectory(directory);
        }
        catch (DiskFailedException e) when (e is { Operation: "open", Errno: LinuxErrno.Enoent } && directory.LastIndexOf('/') > 0)
        {
            SyncRemoval(disk, directory);
        }
    }
}
