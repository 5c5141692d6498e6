using System.Globalization;

namespace LogBroker.Storage;

/// <summary>The directory <c>journal/</c> and its files, which are numbered from 0. Stateless.</summary>
internal sealed class JournalDirectory(IDisk disk, string dataDirectory)
{
    /// <summary>A new file is written in pieces, so that a group commit never waits behind all of it.</summary>
    private const int PieceBytes = 256 * 1024;

    public string Path { get; } = dataDirectory + "/journal";

    /// <summary>True when the segments have all that the files hold. <c>meta.json</c> gives up the journal only after that.</summary>
    public bool IsMarkedDone => disk.FileExists(DonePath);

    private string DonePath => Path + "/done";

    public string PathOf(int number) => string.Create(CultureInfo.InvariantCulture, $"{Path}/{number:D4}.journal");

    /// <summary>The numbers of the files that exist.</summary>
    public List<int> ListFiles()
    {
        var numbers = new List<int>();
        foreach (DiskEntry entry in disk.DirectoryExists(Path) ? disk.List(Path) : [])
        {
            if (int.TryParse(entry.Name.Split('.')[0], NumberStyles.None, CultureInfo.InvariantCulture, out int number)
                && PathOf(number) == Path + "/" + entry.Name)
            {
                numbers.Add(number);
            }
        }

        return numbers;
    }

    /// <summary>
    /// Creates a file and fills it with zeros, so that later writes allocate nothing and their syncs change no metadata. Durable when it
    /// returns. The caller disposes of it.
    /// </summary>
    /// <exception cref="DiskException">A file operation failed; after a full disk or at a limit it can be tried again.</exception>
    public IDiskFile CreateFile(int number, int bytes, DiskPacer pacer)
    {
        if (number == 0)
        {
            disk.CreateDirectory(Path);
            disk.SyncDirectory(dataDirectory);
        }

        IDiskFile file = disk.Open(PathOf(number), DiskAccess.CreateNew);
        try
        {
            if (file.IsNearDescriptorLimit)
            {
                throw new DiskBusyException("open", file.Path, LinuxErrno.Emfile, "too many open files");
            }

            var zeros = new byte[Math.Min(bytes, PieceBytes)];
            for (int at = 0; at < bytes; at += zeros.Length)
            {
                int count = Math.Min(zeros.Length, bytes - at);
                file.Write(at, zeros.AsSpan(0, count));
                pacer.WriteBack(file, at, at + count);
            }

            file.SyncData();
            disk.SyncDirectory(Path);
            return file;
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            file.Dispose();
            disk.DeleteFile(PathOf(number));
            throw;
        }
    }

    /// <summary>The id in the first commit of the first file, unchecked; null without that file.</summary>
    public Guid? FindId()
    {
        if (!disk.FileExists(PathOf(0)))
        {
            return null;
        }

        using IDiskFile file = disk.Open(PathOf(0), DiskAccess.ReadOnly);
        var block = new byte[JournalCommit.BlockBytes];
        _ = file.Read(0, block);
        return JournalCommit.IdOf(block);
    }

    /// <summary>See <see cref="IsMarkedDone"/>. Durable when it returns.</summary>
    public void MarkDone()
    {
        if (!IsMarkedDone)
        {
            disk.Open(DonePath, DiskAccess.CreateNew).Dispose();
        }

        disk.SyncDirectory(Path);
    }

    /// <summary>Renames a damaged journal, which may still hold records. Returns its new path, or null if there is none.</summary>
    public string? MoveAside()
    {
        if (!disk.DirectoryExists(Path))
        {
            return null;
        }

        string movedTo = DirectoryTree.UnusedName(disk, Path + ".damaged-", "");
        disk.Rename(Path, movedTo);
        disk.SyncDirectory(dataDirectory);
        return movedTo;
    }

    /// <summary>Deletes a journal that <c>meta.json</c> does not name. The mark that it is done goes last.</summary>
    public void Delete()
    {
        if (!disk.DirectoryExists(Path))
        {
            return;
        }

        foreach (int number in ListFiles())
        {
            disk.DeleteFile(PathOf(number));
        }

        disk.SyncDirectory(Path);
        DirectoryTree.Delete(disk, Path, entry => Path + "/" + entry.Name == DonePath);
    }
}
