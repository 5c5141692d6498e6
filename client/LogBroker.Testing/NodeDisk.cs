using LogBroker.Storage;

namespace LogBroker.Testing;

/// <summary>
/// One node run's view of a persistent disk. It can be full, stall, fail a sync, or be disconnected permanently, as for a killed process.
/// Thread-safe.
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

    /// <summary>The process was killed: nothing that it does reaches the disk any more.</summary>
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

        Array.ForEach(held, h => h.Dispose());
    }

    public IDiskFile Open(string path, DiskAccess access)
    {
        Enter("open", path);
        RequireSpace(access == DiskAccess.CreateNew, "open", path);
        return new NodeFile(this, Hold(disk.Open(path, access)));
    }

    public bool FileExists(string path)
    {
        Enter("stat", path);
        return disk.FileExists(path);
    }

    public bool DirectoryExists(string path)
    {
        Enter("stat", path);
        return disk.DirectoryExists(path);
    }

    public IReadOnlyList<DiskEntry> List(string directory)
    {
        Enter("readdir", directory);
        return disk.List(directory);
    }

    public void CreateDirectory(string path)
    {
        Enter("mkdir", path);
        disk.CreateDirectory(path);
    }

    public void DeleteDirectory(string path)
    {
        Enter("rmdir", path);
        disk.DeleteDirectory(path);
    }

    public void DeleteFile(string path)
    {
        Enter("unlink", path);
        disk.DeleteFile(path);
    }

    public void Rename(string from, string to)
    {
        Enter("rename", from);
        disk.Rename(from, to);
    }

    public void SyncDirectory(string path)
    {
        Enter("fsync", path);
        disk.SyncDirectory(path);
    }

    public DiskSpace Space(string path)
    {
        DiskSpace space = disk.Space(path);
        return IsFull ? space with { FreeBytes = 0 } : space;
    }

    public IDisposable? TryLock(string path)
    {
        Enter("flock", path);
        return disk.TryLock(path) is { } taken ? new LockHandle(this, Hold(taken)) : null;
    }

    private void Enter(string operation, string path)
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

    private void EnterSync(string operation, string path)
    {
        Enter(operation, path);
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

        public bool TookLastDescriptors => file.TookLastDescriptors;

        public long Length
        {
            get
            {
                owner.Enter("fstat", Path);
                return file.Length;
            }
        }

        public int Read(long at, Span<byte> destination)
        {
            owner.Enter("pread", Path);
            return file.Read(at, destination);
        }

        public void Write(long at, ReadOnlySpan<byte> bytes)
        {
            owner.Enter("pwrite", Path);
            owner.RequireSpace(needsSpace: true, "pwrite", Path);
            file.Write(at, bytes);
        }

        public void Write(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts, bool isUncached = false)
        {
            owner.Enter("pwritev", Path);
            owner.RequireSpace(needsSpace: true, "pwritev", Path);
            file.Write(at, parts, isUncached);
        }

        public void SetLength(long length)
        {
            owner.Enter("ftruncate", Path);
            file.SetLength(length);
        }

        public void SyncData()
        {
            owner.EnterSync("fdatasync", Path);
            file.SyncData();
        }

        public void Sync()
        {
            owner.EnterSync("fsync", Path);
            file.Sync();
        }

        public long FindData(long from)
        {
            owner.Enter("lseek", Path);
            return file.FindData(from);
        }

        public void WillNeed(long at, long bytes) => file.WillNeed(at, bytes);

        public bool? IsInMemory(long at, long bytes) => file.IsInMemory(at, bytes);

        public void Dispose() => owner.Release(file);
    }
}
