using LogBroker.Storage;

namespace LogBroker.Testing;

/// <summary>
/// Wraps a disk for one run of a test node (from a start to the next stop), and injects faults: it can be full, stall, fail a sync, or be
/// disconnected permanently, as if the process was killed. Thread-safe.
/// </summary>
internal sealed class NodeDisk(IDisk disk) : IDisk, IDisposable
{
    private readonly ManualResetEventSlim _notPaused = new(initialState: true);
    private readonly Lock _lock = new();
    private readonly HashSet<IDisposable> _held = [];
    private volatile bool _isDisconnected;
    private int _syncsToFail;

    public bool IsFull { get; set; }

    /// <summary>True after <see cref="Disconnect"/>.</summary>
    public bool IsDisconnected => _isDisconnected;

    public void Pause() => _notPaused.Reset();

    public void Resume() => _notPaused.Set();

    public void FailNextSync() => Interlocked.Exchange(ref _syncsToFail, 1);

    /// <summary>Simulates that the process was killed: nothing that it does reaches the disk any more.</summary>
    public void Disconnect()
    {
        _isDisconnected = true;
        _notPaused.Set();
    }

    /// <summary>Closes the files that the killed process had open. Call when the disk is no longer in use.</summary>
    public void Dispose()
    {
        IDisposable[] held;
        lock (_lock)
        {
            held = [.. _held];
            _held.Clear();
        }

        foreach (var handle in held)
        {
            handle.Dispose();
        }
    }

    public IDiskFile Open(string path, DiskAccess access)
    {
        BeginIo("open", path);
        RequireSpace(access == DiskAccess.CreateNew, "open", path);
        return new NodeFile(this, Hold(disk.Open(path, access)));
    }

    public bool FileExists(string path)
    {
        BeginIo("stat", path);
        return disk.FileExists(path);
    }

    public bool DirectoryExists(string path)
    {
        BeginIo("stat", path);
        return disk.DirectoryExists(path);
    }

    public bool IsLinkOrMountPoint(string path) => disk.IsLinkOrMountPoint(path);

    public IReadOnlyList<DiskEntry> List(string directory)
    {
        BeginIo("readdir", directory);
        return disk.List(directory);
    }

    public void CreateDirectory(string path)
    {
        BeginIo("mkdir", path);
        disk.CreateDirectory(path);
    }

    public void DeleteDirectory(string path)
    {
        BeginIo("rmdir", path);
        disk.DeleteDirectory(path);
    }

    public void DeleteFile(string path)
    {
        BeginIo("unlink", path);
        disk.DeleteFile(path);
    }

    public void Rename(string from, string to)
    {
        BeginIo("rename", from);
        disk.Rename(from, to);
    }

    public void SyncDirectory(string path)
    {
        BeginIo("fsync", path);
        disk.SyncDirectory(path);
    }

    public DiskSpace Space(string path)
    {
        DiskSpace space = disk.Space(path);
        return IsFull ? space with { FreeBytes = 0 } : space;
    }

    public string? ProbeHoles(string directory) => disk.ProbeHoles(directory);

    public IDisposable? TryLock(string path)
    {
        BeginIo("flock", path);
        return disk.TryLock(path) is { } taken ? new LockHandle(this, Hold(taken)) : null;
    }

    private void BeginIo(string operation, string path)
    {
        _notPaused.Wait();
        if (_isDisconnected)
        {
            throw new DiskFailedException(operation, path, 0, "the node was killed");
        }
    }

    private void RequireSpace(bool needsSpace, string operation, string path)
    {
        if (needsSpace && IsFull)
        {
            throw new DiskFullException(operation, path, 0);
        }
    }

    private void BeginSync(string operation, string path)
    {
        BeginIo(operation, path);
        if (Interlocked.Exchange(ref _syncsToFail, 0) != 0)
        {
            throw new DiskFailedException(operation, path, 0, "the test server was asked to fail this sync");
        }
    }

    private T Hold<T>(T held)
        where T : IDisposable
    {
        lock (_lock)
        {
            _held.Add(held);
        }

        return held;
    }

    private void Release(IDisposable held)
    {
        bool isHeld;
        lock (_lock)
        {
            isHeld = _held.Remove(held);
        }

        if (isHeld)
        {
            held.Dispose();
        }
    }

    private sealed class LockHandle(NodeDisk owner, IDisposable held) : IDisposable
    {
        public void Dispose() => owner.Release(held);
    }

    private sealed class NodeFile(NodeDisk owner, IDiskFile file) : IDiskFile
    {
        public string Path => file.Path;

        public bool IsNearDescriptorLimit => file.IsNearDescriptorLimit;

        public long Length
        {
            get
            {
                owner.BeginIo("fstat", Path);
                return file.Length;
            }
        }

        public int Read(long at, Span<byte> destination)
        {
            owner.BeginIo("pread", Path);
            return file.Read(at, destination);
        }

        public void Write(long at, ReadOnlySpan<byte> bytes)
        {
            owner.BeginIo("pwrite", Path);
            owner.RequireSpace(needsSpace: true, "pwrite", Path);
            file.Write(at, bytes);
        }

        public void Write(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts)
        {
            owner.BeginIo("pwritev", Path);
            owner.RequireSpace(needsSpace: true, "pwritev", Path);
            file.Write(at, parts);
        }

        public void SetLength(long length)
        {
            owner.BeginIo("ftruncate", Path);
            file.SetLength(length);
        }

        public void SyncData()
        {
            owner.BeginSync("fdatasync", Path);
            file.SyncData();
        }

        public void Sync()
        {
            owner.BeginSync("fsync", Path);
            file.Sync();
        }

        public long FindData(long from)
        {
            owner.BeginIo("lseek", Path);
            return file.FindData(from);
        }

        public void Prefetch(long at, long bytes, DiskPacer pacer) => file.Prefetch(at, bytes, pacer);

        public bool? IsInMemory(long at, long bytes) => file.IsInMemory(at, bytes);

        public void Dispose() => owner.Release(file);
    }
}
