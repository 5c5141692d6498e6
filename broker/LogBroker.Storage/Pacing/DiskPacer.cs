namespace LogBroker.Storage;

/// <summary>
/// Limits the bulk I/O that is at a disk at one time, so that a small commit finds only a short queue there. Bulk I/O runs in pieces, each
/// with a <see cref="DiskPermit"/>, in the order of arrival. Thread-safe.
/// </summary>
/// <remarks>
/// Never acquire a permit on a partition loop, under a lock that a loop takes, or while holding another permit.
/// </remarks>
/// <param name="time">Measures the pieces.</param>
/// <param name="windowBytesMin">The bytes that may be at even the slowest disk.</param>
public sealed class DiskPacer(TimeProvider time, int windowBytesMin)
{
    /// <summary>Without small commits the window is this many times as large. It still bounds the wait of the first one.</summary>
    private const int IdleScale = 8;

    /// <summary>After this long a piece begins in any case, so that one hung file does not stop all others.</summary>
    private const int WaitMsMax = 250;

    private const int PageBytes = 4096;

    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(1);

    [ThreadStatic]
    private static bool _pacesReads;

    [ThreadStatic]
    private static Waiter? _ownWaiter;

    private readonly Lock _gate = new();

    // Guarded by _gate.
    private readonly PacingWindow _window = new(windowBytesMin);
    private readonly List<Waiter> _waiters = [];
    private long _bytesAtDisk;
    private long _pieceEndedAt = long.MinValue;
    private long _activeUntil = long.MinValue; // also read without the lock

    /// <summary>True on the threads that have called <see cref="PaceReadsOfThisThread"/>.</summary>
    internal static bool PacesReadsOfThisThread => _pacesReads;

    /// <summary>The bytes that may be at the disk beside small commits.</summary>
    public int WindowBytes => _window.Bytes;

    /// <summary>True if a small commit has run recently.</summary>
    internal bool HasSmallCommits => time.GetTimestamp() < Volatile.Read(ref _activeUntil);

    /// <summary>The size of the longest piece now. Two fit into the window, so the disk has one while the next is prepared.</summary>
    internal int PieceBytes => PieceBytesOf(Scale);

    /// <summary>A sync of up to this many bytes needs no permit. Eight of them, one for each bulk thread, fit into the window.</summary>
    internal int UnpacedBytesMax => HasSmallCommits ? windowBytesMin / 8 : WindowBytes;

    private int Scale => HasSmallCommits ? 1 : IdleScale;

    /// <summary>Declares that the calling thread may wait for permits when it reads segments from the disk.</summary>
    public static void PaceReadsOfThisThread() => _pacesReads = true;

    /// <summary>Reports a small commit that began at a timestamp and is durable now.</summary>
    internal void OnSmallCommit(long startedAt)
    {
        long now = time.GetTimestamp();
        lock (_gate)
        {
            _window.OnSmallSync(time.GetElapsedTime(startedAt, now), wasAlone: _bytesAtDisk == 0 && _pieceEndedAt < startedAt);
            Volatile.Write(ref _activeUntil, now + (long)(IdleAfter.TotalSeconds * time.TimestampFrequency));
        }
    }

    /// <summary>Waits until the next piece of some bytes may go to the disk. Dispose of the permit when the disk has done it.</summary>
    internal DiskPermit Acquire(long wantedBytes)
    {
        int scale = Scale;
        int bytes = (int)Math.Min(wantedBytes, PieceBytesOf(scale));
        Waiter waiter;
        lock (_gate)
        {
            if (_waiters.Count == 0 && Fits(bytes))
            {
                _bytesAtDisk += bytes;
                return new DiskPermit(this, bytes, scale, WasLimited: bytes < wantedBytes, time.GetTimestamp());
            }

            waiter = _ownWaiter ??= new Waiter();
            waiter.Bytes = bytes;
            waiter.Admitted.Reset();
            _waiters.Add(waiter);
        }

        if (!waiter.Admitted.Wait(WaitMsMax))
        {
            lock (_gate)
            {
                if (_waiters.Remove(waiter))
                {
                    _bytesAtDisk += bytes;
                }
            }
        }

        return new DiskPermit(this, bytes, scale, WasLimited: true, time.GetTimestamp());
    }

    /// <summary>Writes a range of a file to the disk, piece by piece. See <see cref="IDiskFile.WriteBack"/>.</summary>
    internal void WriteBack(IDiskFile file, long at, long end)
    {
        while (at < end)
        {
            using DiskPermit permit = Acquire(end - at);
            file.WriteBack(at, permit.Bytes);
            at += permit.Bytes;
        }
    }

    internal void Release(in DiskPermit permit)
    {
        long now = time.GetTimestamp();
        lock (_gate)
        {
            _bytesAtDisk -= permit.Bytes;
            _pieceEndedAt = now;
            _window.OnPiece(permit.Bytes, time.GetElapsedTime(permit.StartedAt, now), permit.Scale, permit.WasLimited);
            while (_waiters.Count > 0 && Fits(_waiters[0].Bytes))
            {
                _bytesAtDisk += _waiters[0].Bytes;
                _waiters[0].Admitted.Set();
                _waiters.RemoveAt(0);
            }
        }
    }

    private int PieceBytesOf(int scale) => Math.Max(windowBytesMin / 2, _window.Bytes / 2 / PageBytes * PageBytes) * scale;

    private bool Fits(int bytes) => _bytesAtDisk == 0 || _bytesAtDisk + bytes <= (long)_window.Bytes * Scale;

    private sealed class Waiter
    {
        public ManualResetEventSlim Admitted { get; } = new(initialState: false, spinCount: 0);

        public int Bytes { get; set; }
    }
}

/// <summary>The permission to have <see cref="Bytes"/> at the disk. The other fields are for <see cref="PacingWindow.OnPiece"/>.</summary>
internal readonly record struct DiskPermit(DiskPacer Pacer, int Bytes, int Scale, bool WasLimited, long StartedAt) : IDisposable
{
    public void Dispose() => Pacer.Release(this);
}
