namespace LogBroker.Storage;

/// <summary>
/// The open segment files of all logs of a data directory. Files are opened on demand; at the limit, one that was not used recently is
/// closed first. So the descriptor limit does not bound the number of segments and partitions. Thread-safe.
/// </summary>
/// <remarks>
/// A dirty file is synced before it is closed, because the kernel reports a failed write-back only while the file is open or its inode is
/// still cached. A failure there ends the process like any other.
/// </remarks>
internal sealed class OpenFiles(IDisk disk, IFatalFailure fatal, int filesMax)
{
    /// <summary>Descriptors left free for .NET, which exits if it has none to create a thread or load an assembly.</summary>
    public const int KeptForRuntime = 32;

    /// <summary>Bounds the search for a file that needs no sync. After a long recovery there is none among thousands.</summary>
    private const int UnsyncedSkipsMax = 256;

    private readonly Lock _gate = new();

    // Guarded by _gate. Clock eviction: a file that was used since the last pass is skipped once.
    private readonly List<SegmentFile> _open = [];
    private int _clockHand;

    public int CountMax => filesMax;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _open.Count;
            }
        }
    }

    /// <summary>Opens a file, or creates it.</summary>
    public SegmentFile Open(string path, DiskAccess access) => new(this, path, OpenUntracked(path, access));

    /// <summary>Opens a file that is not open yet.</summary>
    /// <exception cref="DiskBusyException">The descriptor limit is reached, and no segment file can be closed.</exception>
    internal IDiskFile OpenUntracked(string path, DiskAccess access)
    {
        while (Count >= filesMax && TryCloseOne())
        {
        }

        IDiskFile file;
        try
        {
            file = disk.Open(path, access);
        }
        catch (DiskBusyException) when (Count > 0)
        {
            // Other parts of the process have used up the descriptors.
            _ = TryCloseOne();
            file = disk.Open(path, access);
        }

        if (file.IsNearDescriptorLimit)
        {
            FreeDescriptors(file, isNew: access == DiskAccess.CreateNew);
        }

        return file;
    }

    /// <summary>
    /// Closes two files when a new one took a descriptor that is kept for .NET. If none can be closed, existing files are opened all the
    /// same, and new ones are refused.
    /// </summary>
    private void FreeDescriptors(IDiskFile file, bool isNew)
    {
        bool hasClosedOne = TryCloseOne();
        _ = TryCloseOne();
        if (!hasClosedOne && isNew)
        {
            file.Dispose();
            disk.DeleteFile(file.Path);
            string reason = HostSystem.UsesLinuxCalls ? OsDisk.DescribeErrno(LinuxErrno.Emfile) : "too many open files";
            throw new DiskBusyException("open", file.Path, LinuxErrno.Emfile, reason);
        }
    }

    internal void Add(SegmentFile file)
    {
        lock (_gate)
        {
            file.Slot = _open.Count;
            _open.Add(file);
        }
    }

    internal void Remove(SegmentFile file)
    {
        lock (_gate)
        {
            RemoveSlot(file);
        }
    }

    /// <summary>Closes an unused file, preferably one that needs no sync first.</summary>
    private bool TryCloseOne()
    {
        lock (_gate)
        {
            return TryCloseOne(evenUnsynced: false) || TryCloseOne(evenUnsynced: true);
        }
    }

    private bool TryCloseOne(bool evenUnsynced)
    {
        int skips = 0;
        for (int probes = 2 * _open.Count; probes > 0 && skips < UnsyncedSkipsMax; probes--)
        {
            if (_clockHand >= _open.Count)
            {
                _clockHand = 0;
            }

            SegmentFile file = _open[_clockHand];
            if (!file.ClearRecentlyUsed() && TryClose(file, evenUnsynced))
            {
                RemoveSlot(file);
                return true;
            }

            if (!evenUnsynced && file.IsUnsynced)
            {
                skips++;
            }

            _clockHand++;
        }

        return false;
    }

    private bool TryClose(SegmentFile file, bool evenUnsynced)
    {
        try
        {
            return file.TryClose(evenUnsynced);
        }
        catch (DiskFailedException e)
        {
            fatal.Fail($"the sync of {file.Path} before it is closed failed", e);
            throw;
        }
    }

    private void RemoveSlot(SegmentFile file)
    {
        SegmentFile last = _open[^1];
        _open[file.Slot] = last;
        last.Slot = file.Slot;
        _open.RemoveAt(_open.Count - 1);
    }
}
