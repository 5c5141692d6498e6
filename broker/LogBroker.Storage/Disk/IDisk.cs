using System.Runtime.InteropServices;

namespace LogBroker.Storage;

/// <summary>How a file is opened.</summary>
public enum DiskAccess
{
    /// <summary>An existing file, for reading.</summary>
    ReadOnly,

    /// <summary>An existing file, for reading and writing.</summary>
    ReadWrite,

    /// <summary>A file that must not exist yet.</summary>
    CreateNew,
}

/// <summary>One name in a directory.</summary>
public readonly record struct DiskEntry(string Name, bool IsDirectory);

/// <summary>
/// All file access of the broker. Implemented for Linux (<see cref="OsDisk"/>), for all systems (<see cref="PortableDisk"/>), and by a
/// simulation that loses, tears and fails writes on demand. One test suite checks this contract for all of them. Thread-safe.
/// </summary>
/// <remarks>
/// Nothing is durable until it is synced: bytes and length by <see cref="IDiskFile.SyncData"/> of the file; the name of a file or
/// directory, its removal and its renaming by <see cref="SyncDirectory"/> of the directory that holds the name.
/// Failures are exceptions: <see cref="DiskFullException"/>, <see cref="DiskBusyException"/>, <see cref="DiskReadException"/>, and for
/// all others <see cref="DiskFailedException"/>, after which the process must end.
/// </remarks>
public interface IDisk
{
    /// <summary>Opens a file. The caller disposes it.</summary>
    IDiskFile Open(string path, DiskAccess access);

    /// <summary>True when there is a file of this name.</summary>
    bool FileExists(string path);

    /// <summary>True when there is a directory of this name.</summary>
    bool DirectoryExists(string path);

    /// <summary>True for a symbolic link, even a broken one, and for a directory on which a file system is mounted.</summary>
    bool IsLinkOrMountPoint(string path) => false;

    /// <summary>The names in a directory, in ordinal order.</summary>
    IReadOnlyList<DiskEntry> List(string directory);

    /// <summary>Passes on the names in a directory, in any order, for a directory that may be too large for <see cref="List"/>.</summary>
    void Scan(string directory, Action<DiskEntry> add)
    {
        foreach (DiskEntry entry in List(directory))
        {
            add(entry);
        }
    }

    /// <summary>Creates a directory in an existing one; nothing happens when it exists.</summary>
    void CreateDirectory(string path);

    /// <summary>Removes an empty directory.</summary>
    void DeleteDirectory(string path);

    /// <summary>Unlinks a file; its data lives until it is closed and unmapped. Nothing happens when there is none.</summary>
    void DeleteFile(string path);

    /// <summary>Renames a file or directory atomically, replacing a file of that name.</summary>
    void Rename(string from, string to);

    /// <summary>Makes the names in a directory durable.</summary>
    void SyncDirectory(string path);

    /// <summary>Size and free space of the file system that holds <paramref name="path"/>.</summary>
    DiskSpace Space(string path);

    /// <summary>Pauses before a write that a full disk has refused is tried again.</summary>
    void WaitForSpace() => Thread.Sleep(100);

    /// <summary>A directory's creation time, or 0 if unknown. Only for comparison: it never changes, and a copy has another.</summary>
    long CreationTimeOf(string path) => 0;

    /// <summary>Returns how many files of a directory may be mapped at a time (<see cref="IDiskFile.Map"/>).</summary>
    MappingLimit MappingLimitOf(string directory) => new(0, "mapped reads need Linux and Storage:Disk=auto");

    /// <summary>
    /// Tests whether the files of a directory can have holes that take no space and that <see cref="IDiskFile.FindData"/> skips. If not, it
    /// returns the reason, and <see cref="IDiskFile.SetLength"/> extends no file that is opened later. The caller must hold the directory's
    /// lock. A disk that does not depend on holes tests nothing.
    /// </summary>
    string? ProbeHoles(string directory) => null;

    /// <summary>
    /// Locks a file, which is created if needed, against other processes and other holders in this one. Null when someone else holds it.
    /// The lock ends with the process, or when it is disposed of.
    /// </summary>
    IDisposable? TryLock(string path);

    /// <summary>True while someone holds the lock of <see cref="TryLock"/>. Creates no file.</summary>
    bool IsLocked(string path)
    {
        if (!FileExists(path))
        {
            return false;
        }

        using IDisposable? fileLock = TryLock(path);
        return fileLock is null;
    }
}

/// <summary>
/// An open file. Positions and lengths are in bytes. Reads and writes of different ranges may run concurrently, but not with
/// <see cref="IDisposable.Dispose"/>.
/// </summary>
public interface IDiskFile : IDisposable
{
    /// <summary>See <see cref="TryBypassCache"/>.</summary>
    const int DirectAlignment = 4096;

    /// <summary>The path it was opened with.</summary>
    string Path { get; }

    /// <summary>Its length now.</summary>
    long Length { get; }

    /// <summary>True when the process is near its descriptor limit. .NET needs the rest, so the caller should close other files.</summary>
    bool IsNearDescriptorLimit => false;

    /// <summary>The space that it takes on the disk, which leaves out holes; its length if the system does not report that.</summary>
    long AllocatedBytes => Length;

    /// <summary>
    /// True if the file has no name left, and no other descriptor or mapping in any process; false if that is unknown. Mappings that were
    /// made through this object do not count.
    /// </summary>
    bool IsLastReference => false;

    /// <summary>Reads until <paramref name="destination"/> is full or the file ends; returns the number of bytes.</summary>
    /// <exception cref="DiskReadException">The disk could not be read.</exception>
    int Read(long at, Span<byte> destination);

    /// <summary>
    /// Makes later reads go to the disk, and leave the page cache as it is (direct I/O). Their positions, lengths and buffers must then be
    /// aligned to <see cref="DirectAlignment"/>. False if the file system refuses that.
    /// </summary>
    bool TryBypassCache() => false;

    /// <summary>
    /// Sends a range to a socket, straight from the page cache, for as long as the socket takes it. Returns the number of bytes sent, or 0
    /// if the system does not support this. The caller must read and send the rest.
    /// </summary>
    /// <exception cref="DiskReadException">The disk could not be read.</exception>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    int Send(SafeHandle socket, long at, int bytes) => 0;

    /// <summary>Maps the first <paramref name="bytes"/> bytes, even if the file is shorter. The caller disposes of the mapping.</summary>
    /// <exception cref="DiskBusyException">The process has too many mappings, or no address space left.</exception>
    /// <exception cref="NotSupportedException">Files of this disk cannot be mapped.</exception>
    IDiskMapping Map(int bytes) => throw new NotSupportedException($"the disk of {Path} does not map files");

    /// <summary>Writes all bytes. On failure any part of them may have been written.</summary>
    /// <exception cref="DiskFullException">The disk is full.</exception>
    void Write(long at, ReadOnlySpan<byte> bytes);

    /// <summary>Writes all parts one after the other, in one system call where possible. Failures as for one part.</summary>
    void Write(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts);

    /// <summary>
    /// Truncates the file, or extends it sparsely with zeros. The extension may be gone after reopening, and is left out where
    /// <see cref="IDisk.ProbeHoles"/> has found no holes.
    /// </summary>
    void SetLength(long length);

    /// <summary>Hints that a sync follows, so that the system starts to write. Does not wait, and leaves failures to that sync.</summary>
    void StartWriteBack()
    {
    }

    /// <summary>
    /// Writes a range to the disk and waits for that, if the system can. It makes nothing durable, but leaves less to the next sync. It
    /// fails as a sync does, and that sync would then succeed: never continue after a failure, and never run it beside a sync.
    /// </summary>
    void WriteBack(long at, long bytes)
    {
    }

    /// <summary>Hints that the synced bytes before a position need not stay in memory.</summary>
    void Evict(long end)
    {
    }

    /// <summary>Makes bytes and length durable (fdatasync). A failure means that they may be lost permanently: never retry.</summary>
    void SyncData();

    /// <summary>As <see cref="SyncData"/>, and all metadata too (fsync): after a truncation.</summary>
    void Sync();

    /// <summary>Start of the first range at or after <paramref name="from"/> that may hold non-zero bytes; -1 if there is none.</summary>
    long FindData(long from);

    /// <summary>Hints that a range will be read soon. It is loaded in the background, at the pacer's speed.</summary>
    void Prefetch(long at, long bytes, DiskPacer pacer)
    {
    }

    /// <summary>Loads just this range into memory and waits for it, if the system can. Leaves failures to the read that follows.</summary>
    void Load(long at, long bytes)
    {
    }

    /// <summary>
    /// False when part of the range, which may extend past the end, is probably not in the page cache; null when the file system cannot
    /// report that. A non-blocking estimate.
    /// </summary>
    bool? IsInMemory(long at, long bytes) => null;
}
