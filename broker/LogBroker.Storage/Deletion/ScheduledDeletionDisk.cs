namespace LogBroker.Storage;

/// <summary>
/// A disk on which deleting or replacing a file only removes its name. A <see cref="DeleteScheduler"/> keeps the file open meanwhile, and
/// frees its space afterwards. Thread-safe.
/// </summary>
internal sealed class ScheduledDeletionDisk(IDisk disk, DeleteScheduler scheduler) : IDisk
{
    public void DeleteFile(string path) => scheduler.Unlink(path, () => disk.DeleteFile(path));

    public void Rename(string from, string to) => scheduler.Unlink(to, () => disk.Rename(from, to));

    public IDiskFile Open(string path, DiskAccess access) => disk.Open(path, access);

    public bool FileExists(string path) => disk.FileExists(path);

    public bool DirectoryExists(string path) => disk.DirectoryExists(path);

    public bool IsLinkOrMountPoint(string path) => disk.IsLinkOrMountPoint(path);

    public IReadOnlyList<DiskEntry> List(string directory) => disk.List(directory);

    public void Scan(string directory, Action<DiskEntry> add) => disk.Scan(directory, add);

    public void CreateDirectory(string path) => disk.CreateDirectory(path);

    public void DeleteDirectory(string path) => disk.DeleteDirectory(path);

    public void SyncDirectory(string path) => disk.SyncDirectory(path);

    public DiskSpace Space(string path) => disk.Space(path);

    public void WaitForSpace() => disk.WaitForSpace();

    public long CreationTimeOf(string path) => disk.CreationTimeOf(path);

    public MappingLimit MappingLimitOf(string directory) => disk.MappingLimitOf(directory);

    public string? ProbeHoles(string directory) => disk.ProbeHoles(directory);

    public IDisposable? TryLock(string path) => disk.TryLock(path);

    public bool IsLocked(string path) => disk.IsLocked(path);
}
