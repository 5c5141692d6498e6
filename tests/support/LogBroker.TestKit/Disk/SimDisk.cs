using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>
/// An in-memory disk that loses unsynced bytes and directory entries in a crash, according to <see cref="LossMode"/>. It can stop at a
/// given operation of its <see cref="SimMachine"/>, fill up, and fail on demand. Deterministic and thread-safe.
/// </summary>
public sealed partial class SimDisk : IDisk, ISimulatedDevice
{
    private readonly Lock _gate = new();
    private SimDirectory _root = new();
    private readonly HashSet<string> _locks = [];
    private long _pages;

    public SimDisk(SimMachine machine)
    {
        Machine = machine;
        machine.Add(this);
    }

    public SimMachine Machine { get; }

    /// <summary>Size of the disk; no limit unless set.</summary>
    public long TotalBytes { get; set; } = 1L << 40;

    /// <summary>Runs when a write waits for free space.</summary>
    public Action WhileFull { get; set; } = static () => Thread.Sleep(10); // because the caller polls until another thread frees some

    /// <summary>False for a disk on which <see cref="IDisk.ProbeHoles"/> has found no holes: only writes make a file longer.</summary>
    public bool ExtendsFiles { get; set; } = true;

    /// <summary>Called before each operation with the system call's name and the path. A returned exception is thrown.</summary>
    public Func<string, string, DiskException?>? Fault { get; set; }

    /// <summary>The page cache residency that the disk reports for every range; null for unknown.</summary>
    public bool? IsInMemory { get; set; } = true;

    /// <summary>Receives read-ahead hints: path, position and length.</summary>
    public Action<string, long, long>? WillBeNeeded { get; set; }

    /// <summary>Receives the position and length of each paced load.</summary>
    public Action<long, long>? WasLoaded { get; set; }

    /// <summary>Receives the operation and path of each sync and write-back. It may block without stopping other files.</summary>
    public Action<string, string>? BeforeSync { get; set; }

    /// <summary>Receives the path of each file whose space a call has freed. It may block that call without stopping others.</summary>
    public Action<string>? WhileFreeing { get; set; }

    /// <summary>The number of requests to drop bytes from the page cache.</summary>
    public int Evictions { get; private set; }

    /// <summary>Number of files that are open.</summary>
    public int OpenFiles { get; private set; }

    /// <summary>Names of all files, for assertions.</summary>
    public IReadOnlyList<string> AllFiles
    {
        get
        {
            lock (_gate)
            {
                var found = new List<string>();
                Collect(_root, "", found);
                found.Sort(string.CompareOrdinal);
                return found;
            }
        }
    }

    /// <summary>Called with the path and the bytes of each read, from a file or from its mapping.</summary>
    public Action<string, int>? WasRead { get; set; }

    /// <summary>Number of syncs of files so far.</summary>
    public int Syncs { get; private set; }

    public IDiskFile Open(string path, DiskAccess access)
    {
        lock (_gate)
        {
            ThrowFault("open", path);
            if (access != DiskAccess.CreateNew)
            {
                Machine.RequireUp();
                SimFile file = Find(path) as SimFile ?? throw new DiskFailedException("open", path, 2, "no such file");
                file.Handles++;
                OpenFiles++;
                return new Handle(this, file, path);
            }

            bool stops = Machine.StopsAtNext("create", path);
            (SimDirectory parent, string name) = Parent(path);
            if (parent.Seen.ContainsKey(name))
            {
                throw new DiskFailedException("open", path, 17, "file exists");
            }

            var created = new SimFile { Names = 1, Handles = 1 };
            parent.Change(new KeyValuePair<string, object?>(name, created));
            ThrowIf(stops);
            OpenFiles++;
            return new Handle(this, created, path);
        }
    }

    public bool FileExists(string path)
    {
        lock (_gate)
        {
            Machine.RequireUp();
            return Find(path) is SimFile;
        }
    }

    public bool DirectoryExists(string path)
    {
        lock (_gate)
        {
            Machine.RequireUp();
            return Find(path) is SimDirectory;
        }
    }

    public IReadOnlyList<DiskEntry> List(string directory)
    {
        lock (_gate)
        {
            Machine.RequireUp();
            ThrowFault("readdir", directory);
            SimDirectory found = Find(directory) as SimDirectory
                ?? throw new DiskReadException("readdir", directory, 2, "no such directory");
            return [.. found.Seen.OrderBy(e => e.Key, StringComparer.Ordinal).Select(e => new DiskEntry(e.Key, e.Value is SimDirectory))];
        }
    }

    public void CreateDirectory(string path)
    {
        lock (_gate)
        {
            ThrowFault("mkdir", path);
            (SimDirectory parent, string name) = Parent(path);
            if (parent.Seen.ContainsKey(name))
            {
                return;
            }

            bool stops = Machine.StopsAtNext("mkdir");
            parent.Change(new KeyValuePair<string, object?>(name, new SimDirectory()));
            ThrowIf(stops);
        }
    }

    public void DeleteDirectory(string path)
    {
        lock (_gate)
        {
            ThrowFault("rmdir", path);
            bool stops = Machine.StopsAtNext("rmdir");
            if (Find(path) is not SimDirectory { Seen.Count: 0 })
            {
                throw new DiskFailedException("rmdir", path, 39, "not an empty directory");
            }

            (SimDirectory parent, string name) = Parent(path);
            parent.Change(new KeyValuePair<string, object?>(name, null));
            ThrowIf(stops);
        }
    }

    public void DeleteFile(string path)
    {
        bool hasFreed;
        lock (_gate)
        {
            ThrowFault("unlink", path);
            if (Find(path) is not SimFile file)
            {
                return;
            }

            bool stops = Machine.StopsAtNext("unlink", path);
            (SimDirectory parent, string name) = Parent(path);
            parent.Change(new KeyValuePair<string, object?>(name, null));
            file.Names--;
            hasFreed = FreeIfUnused(file);
            ThrowIf(stops);
        }

        Report(hasFreed, path);
    }

    public void Rename(string from, string to)
    {
        bool hasFreed = false;
        lock (_gate)
        {
            ThrowFault("rename", from);
            bool stops = Machine.StopsAtNext("rename", to);
            (SimDirectory parent, string name) = Parent(from);
            (SimDirectory other, string newName) = Parent(to);
            Invariant.Require(ReferenceEquals(parent, other));
            object moved = parent.Seen.GetValueOrDefault(name) ?? throw new DiskFailedException("rename", from, 2, "no such file");
            if (parent.Seen.GetValueOrDefault(newName) is SimFile replaced)
            {
                replaced.Names--;
                hasFreed = FreeIfUnused(replaced);
            }

            parent.Change(new KeyValuePair<string, object?>(name, null), new KeyValuePair<string, object?>(newName, moved));
            ThrowIf(stops);
        }

        Report(hasFreed, to);
    }

    public void SyncDirectory(string path)
    {
        lock (_gate)
        {
            ThrowFault("fsync", path);
            ThrowIf(Machine.StopsAtNext("fsync of a directory"));
            SimDirectory found = Find(path) as SimDirectory ?? throw new DiskFailedException("open", path, 2, "no such directory");
            found.Sync();
        }
    }

    public void WaitForSpace() => WhileFull();

    public DiskSpace Space(string path)
    {
        lock (_gate)
        {
            return new DiskSpace(Math.Max(0, TotalBytes - (_pages * SimFile.PageBytes)), TotalBytes);
        }
    }

    public long CreationTimeOf(string path)
    {
        lock (_gate)
        {
            Machine.RequireUp();
            return (Find(path) as SimDirectory)?.Birth ?? 0;
        }
    }

    public IDisposable? TryLock(string path)
    {
        lock (_gate)
        {
            Machine.RequireUp();
            if (Find(path) is null)
            {
                Open(path, DiskAccess.CreateNew).Dispose();
            }

            return _locks.Add(path) ? new Unlock(this, path) : null;
        }
    }

    public void Crash(LossMode mode, Random random)
    {
        lock (_gate)
        {
            _locks.Clear();
            _root.Crash(mode, random);
            _pages = 0;
            CountPages(_root);
        }
    }

    /// <summary>Silently corrupts a file's visible and durable bytes, as a failing disk does.</summary>
    public void Corrupt(string path, Action<byte[]> change)
    {
        lock (_gate)
        {
            SimFile file = (SimFile)Find(path)!;
            byte[] bytes = file.ToArray();
            change(bytes);
            file.Write(0, bytes);
            file.Sync();
        }
    }

    /// <summary>Flips one bit in a file's written bytes, both visible and durable.</summary>
    public void FlipBit(string path, Random random)
    {
        lock (_gate)
        {
            (Find(path) as SimFile)?.FlipBit(random);
        }
    }

    /// <summary>A file itself, to damage or inspect it while no other thread uses the disk. Null if there is none.</summary>
    internal SimFile? PeekFile(string path)
    {
        lock (_gate)
        {
            return Find(path) as SimFile;
        }
    }

    /// <summary>Silently truncates or extends a file.</summary>
    public void CorruptLength(string path, long length)
    {
        lock (_gate)
        {
            SimFile file = (SimFile)Find(path)!;
            file.SetLength(length);
            file.Sync();
        }
    }

    /// <summary>Reads a file's visible bytes, even while the machine is down. Returns the count, or -1 if there is no such file.</summary>
    public int Peek(string path, long at, Span<byte> destination)
    {
        lock (_gate)
        {
            return Find(path) is SimFile file ? file.Read(at, destination) : -1;
        }
    }

    /// <summary>Lists a directory in order, even while the machine is down. Empty if there is no such directory.</summary>
    public IReadOnlyList<string> PeekNames(string directory)
    {
        lock (_gate)
        {
            return Find(directory) is SimDirectory found ? [.. found.Seen.Keys.Order(StringComparer.Ordinal)] : [];
        }
    }

    /// <summary>Whether a directory exists, even while the machine is down.</summary>
    public bool PeekHasDirectory(string directory)
    {
        lock (_gate)
        {
            return Find(directory) is SimDirectory;
        }
    }

    /// <summary>Erases everything, as if the disk were replaced.</summary>
    public void Wipe()
    {
        lock (_gate)
        {
            _locks.Clear();
            _root = new SimDirectory();
            _pages = 0;
        }
    }

    /// <summary>Takes a file system snapshot.</summary>
    internal SimDirectory Copy()
    {
        lock (_gate)
        {
            return _root.Copy(keepsBirths: true);
        }
    }

    /// <summary>Replaces the contents with a copy. The disk must not be in use.</summary>
    internal void Restore(SimDirectory copy, bool keepsBirths)
    {
        lock (_gate)
        {
            _locks.Clear();
            _root = copy.Copy(keepsBirths);
            _pages = 0;
            CountPages(_root);
        }
    }

    /// <summary>All visible bytes of a file.</summary>
    public byte[] ReadAll(string path)
    {
        lock (_gate)
        {
            return ((SimFile)Find(path)!).ToArray();
        }
    }

    private static void Collect(SimDirectory directory, string path, List<string> found)
    {
        foreach ((string name, object value) in directory.Seen)
        {
            if (value is SimDirectory child)
            {
                Collect(child, path + "/" + name, found);
            }
            else
            {
                found.Add(path + "/" + name);
            }
        }
    }

    private void CountPages(SimDirectory directory)
    {
        foreach (object value in directory.Seen.Values)
        {
            if (value is SimFile file)
            {
                file.Names = 1;
                _pages += file.Pages.Count;
            }
            else
            {
                CountPages((SimDirectory)value);
            }
        }
    }

    private bool FreeIfUnused(SimFile file)
    {
        if (file is not { Names: 0, Handles: 0, Pages.Count: > 0 })
        {
            return false;
        }

        _pages -= file.Pages.Count;
        file.Pages.Clear();
        return true;
    }

    private void Report(bool hasFreed, string path)
    {
        if (hasFreed)
        {
            WhileFreeing?.Invoke(path);
        }
    }

    private object? Find(string path)
    {
        object? at = _root;
        foreach (string name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            at = (at as SimDirectory)?.Seen.GetValueOrDefault(name);
        }

        return at;
    }

    private (SimDirectory Parent, string Name) Parent(string path)
    {
        int slash = path.TrimEnd('/').LastIndexOf('/');
        string parent = slash < 0 ? "" : path[..slash];
        return Find(parent) is SimDirectory found
            ? (found, path[(slash + 1)..])
            : throw new DiskFailedException("open", path, 2, "no such directory");
    }

    private void ThrowFault(string operation, string path)
    {
        if (Fault?.Invoke(operation, path) is { } fault)
        {
            throw fault;
        }
    }

    private void ThrowIf(bool stops)
    {
        if (stops)
        {
            throw Machine.Stopped();
        }
    }

    private sealed class Unlock(SimDisk disk, string path) : IDisposable
    {
        public void Dispose()
        {
            lock (disk._gate)
            {
                disk._locks.Remove(path);
            }
        }
    }
}
