namespace LogBroker.Storage;

/// <summary>
/// Keeps some room free on the data disk for rows, state, retention and recovery, by refusing producers in time. It asks the file system
/// only after a share of the last known room was appended, and at every call while the disk is full, so that service resumes by itself.
/// Thread-safe.
/// </summary>
public sealed class DiskSpaceGuard
{
    /// <summary>
    /// How many more bytes must be free than when the file system refused a write, before there counts as room again. A quota shows in no
    /// other way.
    /// </summary>
    private const long RoomAgainBytes = 1 << 20;

    private const int PauseMs = 100;

    private readonly IDisk _disk;
    private readonly string _path;
    private readonly long? _headroomBytes;
    private long _budgetBytes;
    private long _neededBytes;

    /// <summary>Watches the file system that holds <paramref name="path"/>.</summary>
    /// <param name="disk">Where to ask.</param>
    /// <param name="path">The data directory.</param>
    /// <param name="headroomBytes">Bytes to keep free; null for a sixteenth of the disk, at least 2 MiB (but at most a quarter of the
    /// disk) and at most 1 GiB.</param>
    public DiskSpaceGuard(IDisk disk, string path, long? headroomBytes = null)
    {
        _disk = disk;
        _path = path;
        _headroomBytes = headroomBytes;
    }

    /// <summary>True from a refusal for want of room until the disk has room again. Nobody has to append for that.</summary>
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

    /// <summary>Room as the file system has it now.</summary>
    public DiskSpace Space => _disk.Space(_path);

    /// <summary>Bytes kept free on a disk of this size.</summary>
    public long HeadroomBytes(long totalBytes) =>
        _headroomBytes ?? Math.Min(Math.Max(totalBytes / 16, Math.Min(totalBytes / 4, 2L << 20)), 1L << 30);

    /// <summary>Takes this many bytes of the free room. False when that would touch the headroom.</summary>
    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _budgetBytes, -bytes) >= 0)
        {
            return true;
        }

        DiskSpace space = Space;
        long headroom = HeadroomBytes(space.TotalBytes);
        long room = space.FreeBytes - headroom;
        Volatile.Write(ref _neededBytes, room < bytes ? headroom + bytes : 0);
        Interlocked.Exchange(ref _budgetBytes, Math.Max(0, (room - bytes) / 4));
        return room >= bytes;
    }

    /// <summary>Notes that the file system itself said no.</summary>
    public void NoteFull()
    {
        Interlocked.Exchange(ref _budgetBytes, 0);
        if (!IsFull)
        {
            DiskSpace space = Space;
            Volatile.Write(ref _neededBytes, space.FreeBytes + Math.Min(RoomAgainBytes, (space.TotalBytes / 16) + 1));
        }
    }

    /// <summary>Carries out a change that cannot be left out, and repeats it for as long as the disk has no room.</summary>
    /// <param name="change">When it throws <see cref="DiskFullException"/> it has changed nothing, or can be repeated.</param>
    public void Insist(Action change)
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
                NoteFull();
                Thread.Sleep(PauseMs);
            }
        }
    }
}
