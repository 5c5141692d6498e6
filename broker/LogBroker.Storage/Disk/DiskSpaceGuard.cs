namespace LogBroker.Storage;

/// <summary>
/// Keeps headroom (a reserve of free space) on the data disk for epoch markers, state, retention and recovery by refusing producers early.
/// It queries the file system only after a share of the last known free space was appended, and on every call while the disk is full, so
/// that service resumes automatically. Thread-safe.
/// </summary>
public sealed class DiskSpaceGuard
{
    /// <summary>
    /// How much free space must grow after a refused write before the disk counts as not full. This is the only way to detect a quota.
    /// </summary>
    private const long ResumeBytes = 1 << 20;

    /// <summary>The most that <see cref="FitsInHeadroom"/> leaves for votes, state and the broker's own partitions.</summary>
    private const long OwnWritesBytesMax = 256L << 20;

    private readonly IDisk _disk;
    private readonly string _path;
    private readonly long? _headroomBytes;
    private long _budgetBytes;
    private long _neededBytes;

    /// <summary>Watches the file system that holds <paramref name="path"/>.</summary>
    /// <param name="disk">The disk to query.</param>
    /// <param name="path">The data directory.</param>
    /// <param name="headroomBytes">Bytes to keep free; null for a sixteenth of the disk, at least 2 MiB (but at most a quarter of the
    /// disk) and at most 1 GiB.</param>
    public DiskSpaceGuard(IDisk disk, string path, long? headroomBytes = null)
    {
        _disk = disk;
        _path = path;
        _headroomBytes = headroomBytes;
    }

    /// <summary>True from a disk-full refusal until space is free again. It clears without an append.</summary>
    public bool IsFull
    {
        get
        {
            long needed = Volatile.Read(ref _neededBytes);
            if (needed == 0)
            {
                return false;
            }

            if (Space.FreeBytes < needed)
            {
                return true;
            }

            _ = Interlocked.CompareExchange(ref _neededBytes, 0, needed);
            return false;
        }
    }

    /// <summary>True if the disk is full, or has less than twice its headroom free.</summary>
    public bool IsNearlyFull
    {
        get
        {
            DiskSpace space = Space;
            return IsFull || space.FreeBytes < 2 * HeadroomBytes(space.TotalBytes);
        }
    }

    /// <summary>The current size and free space of the file system.</summary>
    public DiskSpace Space => _disk.Space(_path);

    /// <summary>Bytes kept free on a disk of this size.</summary>
    public long HeadroomBytes(long totalBytes) =>
        _headroomBytes ?? Math.Min(Math.Max(totalBytes / 16, Math.Min(totalBytes / 4, 2L << 20)), 1L << 30);

    /// <summary>Reserves this many bytes. False when that would use the headroom.</summary>
    public bool TryReserve(long bytes)
    {
        if (Interlocked.Add(ref _budgetBytes, -bytes) >= 0)
        {
            return true;
        }

        DiskSpace space = Space;
        long headroom = HeadroomBytes(space.TotalBytes);
        long available = space.FreeBytes - headroom;
        Volatile.Write(ref _neededBytes, available < bytes ? headroom + bytes : 0);
        Interlocked.Exchange(ref _budgetBytes, Math.Max(0, (available - bytes) / 4));
        return available >= bytes;
    }

    /// <summary>True if a write that leads to free space may use the headroom. Half of that, at most 256 MiB, stays free.</summary>
    public bool FitsInHeadroom(long bytes)
    {
        DiskSpace space = Space;
        return space.FreeBytes - bytes >= Math.Min(HeadroomBytes(space.TotalBytes) / 2, OwnWritesBytesMax);
    }

    /// <summary>Records that the file system refused a write.</summary>
    public void OnFull()
    {
        Interlocked.Exchange(ref _budgetBytes, 0);
        if (!IsFull)
        {
            DiskSpace space = Space;
            Volatile.Write(ref _neededBytes, space.FreeBytes + Math.Min(ResumeBytes, (space.TotalBytes / 16) + 1));
        }
    }

    /// <summary>Runs a mandatory change, retrying for as long as the disk is full.</summary>
    /// <param name="change">Must be safe to repeat after it has thrown <see cref="DiskFullException"/>.</param>
    public void RetryWhileFull(Action change)
    {
        while (true)
        {
            try
            {
                change();
                return;
            }
            catch (DiskFullException)
            {
                OnFull();
                _disk.WaitForSpace();
            }
        }
    }
}
