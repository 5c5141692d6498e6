namespace LogBroker.Storage;

/// <summary>Finds out whether a file system has holes, by extending an empty file. Stateless.</summary>
internal static class HoleProbe
{
    /// <summary>Every version accepts a name with a leading dot in a new data directory, where a crash may leave this file.</summary>
    internal const string FileName = ".hole-probe.tmp";

    private const long FileBytes = 1 << 20;

    /// <summary>Returns why the files of a directory must not be extended, or null. A file that is not extended works everywhere.</summary>
    public static string? Run(IDisk disk, string directory)
    {
        string path = directory + "/" + FileName;
        try
        {
            disk.DeleteFile(path);
            try
            {
                using IDiskFile file = disk.Open(path, DiskAccess.CreateNew);
                file.SetLength(FileBytes);
                if (file.FindData(0) >= 0)
                {
                    return "the file system does not report where a file has holes";
                }

                return file.AllocatedBytes >= FileBytes ? "the file system allocates space for a file's holes" : null;
            }
            finally
            {
                disk.DeleteFile(path);
            }
        }
        catch (DiskException e)
        {
            return $"the test for holes failed: {e.Message}";
        }
    }
}
