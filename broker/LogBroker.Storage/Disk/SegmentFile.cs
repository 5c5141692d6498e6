using System.Runtime.InteropServices;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The file of a segment. It is open while it is used, and afterwards for as long as <see cref="OpenFiles"/> leaves it open. Every call
/// works at any time; a closed file is opened again. Thread-safe, except that nothing may run concurrently with <see cref="Dispose"/>.
/// </summary>
internal sealed class SegmentFile : IDiskFile
{
    private const int NotOpen = -1;

    private readonly OpenFiles _files;
    private readonly DirtyRange _dirty = new();
    private readonly Lock _gate = new(); // held while it is opened or closed

    // Held during a sync or a write-back, and taken before _gate. The kernel reports a failure to only one of two concurrent calls.
    private readonly Lock _syncGate = new();

    // The number of calls in flight, or NotOpen. _file does not change during a call or while the gate is held.
    private int _callsInFlight;
    private IDiskFile? _file;

    private volatile bool _wasUsed = true;
    private volatile bool _isUnsynced;
    private volatile DiskFailedException? _syncFailure;
    private bool _isPinned; // guarded by _gate
    private long _journalSequence;
    private long _evictedEnd;

    // Counts of the changes that need a sync of this file: all of them, and those that a completed sync covers.
    private int _changesToSync;
    private volatile int _changesSynced;

    internal SegmentFile(OpenFiles files, string path, IDiskFile file)
    {
        _files = files;
        _file = file;
        Path = path;
        _files.Add(this);
    }

    public string Path { get; private set; }

    public long Length => Query(static file => file.Length);

    public long AllocatedBytes => Query(static file => file.AllocatedBytes);

    public bool IsLastReference => Query(static file => file.IsLastReference);

    /// <summary>False when the next call has to open it first.</summary>
    public bool IsOpen => Volatile.Read(ref _callsInFlight) != NotOpen;

    /// <summary>True when something was written since the last sync.</summary>
    public bool IsUnsynced => _isUnsynced;

    /// <summary>The written bytes that neither a sync nor a write-back has sent to the disk.</summary>
    public long DirtyBytes => _dirty.Bytes;

    /// <summary>True when a copy of its new bytes cannot stand for a sync, because its length was set.</summary>
    public bool NeedsOwnSync => _changesSynced != Volatile.Read(ref _changesToSync);

    /// <summary>The last commit of the journal that has bytes of this file, or 0. Set under the journal's lock.</summary>
    internal long JournalSequence
    {
        get => Volatile.Read(ref _journalSequence);
        set => Volatile.Write(ref _journalSequence, value);
    }

    /// <summary>Its index in the list of <see cref="OpenFiles"/>, guarded by that class's lock.</summary>
    internal int Slot { get; set; }

    public int Read(long at, Span<byte> destination)
    {
        IDiskFile file = Enter();
        try
        {
            return file.Read(at, destination);
        }
        finally
        {
            Exit();
        }
    }

    public IDiskMapping Map(int bytes)
    {
        IDiskFile file = Enter();
        try
        {
            return file.Map(bytes);
        }
        finally
        {
            Exit();
        }
    }

    public int Send(SafeHandle socket, long at, int bytes)
    {
        IDiskFile file = Enter();
        try
        {
            return file.Send(socket, at, bytes);
        }
        finally
        {
            Exit();
        }
    }

    public void Write(long at, ReadOnlySpan<byte> bytes)
    {
        IDiskFile file = Enter(toChange: true);
        try
        {
            file.Write(at, bytes);
            _dirty.Add(at, bytes.Length);
        }
        finally
        {
            ExitWritten();
        }
    }

    public void Write(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts)
    {
        long bytes = 0;
        foreach (ReadOnlyMemory<byte> part in parts)
        {
            bytes += part.Length;
        }

        IDiskFile file = Enter(toChange: true);
        try
        {
            file.Write(at, parts);
            _dirty.Add(at, bytes);
        }
        finally
        {
            ExitWritten();
        }
    }

    /// <summary>Lets the next sync drop the bytes before a position from memory.</summary>
    public void EvictAfterSync(long end) => Volatile.Write(ref _evictedEnd, end);

    public void SetLength(long length)
    {
        IDiskFile file = Enter(toChange: true);
        try
        {
            file.SetLength(length);
        }
        finally
        {
            Interlocked.Increment(ref _changesToSync);
            ExitWritten();
        }
    }

    /// <summary>Opens nothing: a closed file is synced. May run concurrently with Dispose.</summary>
    public void StartWriteBack()
    {
        lock (_gate)
        {
            _file?.StartWriteBack();
        }
    }

    /// <summary>Writes all but a few of the bytes that are dirty now to the disk, as <see cref="WriteBackPiece"/> does.</summary>
    public void WriteBack(DiskPacer pacer)
    {
        long bytesLeft = DirtyBytes;
        while (bytesLeft > 0 && DirtyBytes > pacer.UnpacedBytesMax)
        {
            bytesLeft -= WriteBackPiece(pacer);
        }
    }

    /// <summary>
    /// Waits for the pacer, writes the first dirty bytes to the disk, and returns their number. It counts as a sync under J3 in
    /// docs/internals/storage.md, but makes nothing durable. Opens nothing: a closed file is synced. May run concurrently with Dispose.
    /// </summary>
    public long WriteBackPiece(DiskPacer pacer)
    {
        using DiskPermit permit = pacer.Acquire(DirtyBytes);
        lock (_syncGate)
        {
            (long at, long bytes) = _dirty.Take(permit.Bytes);
            if (bytes == 0 || TryEnterOpen() is not { } file)
            {
                return bytes;
            }

            try
            {
                file.WriteBack(at, bytes);
                return bytes;
            }
            catch (DiskFailedException e)
            {
                _syncFailure = e;
                throw;
            }
            finally
            {
                Exit();
            }
        }
    }

    public void SyncData() => Sync(static file => file.SyncData());

    public void Sync() => Sync(static file => file.Sync());

    /// <summary>Makes all earlier writes durable. Opens nothing: a closed file is synced. May run concurrently with Dispose.</summary>
    public void SyncIfWritten()
    {
        lock (_syncGate)
        {
            if (_isUnsynced)
            {
                SyncData();
            }
        }
    }

    public long FindData(long from)
    {
        IDiskFile file = Enter();
        try
        {
            return file.FindData(from);
        }
        finally
        {
            Exit();
        }
    }

    public void Prefetch(long at, long bytes, DiskPacer pacer)
    {
        IDiskFile file = Enter();
        try
        {
            file.Prefetch(at, bytes, pacer);
        }
        finally
        {
            Exit();
        }
    }

    public void Load(long at, long bytes)
    {
        IDiskFile file = Enter();
        try
        {
            file.Load(at, bytes);
        }
        finally
        {
            Exit();
        }
    }

    public bool? IsInMemory(long at, long bytes)
    {
        IDiskFile file = Enter();
        try
        {
            return file.IsInMemory(at, bytes);
        }
        finally
        {
            Exit();
        }
    }

    /// <summary>Records the file's new name. Writer only, before the file is shared.</summary>
    public void OnRenamed(string path) => Path = path;

    /// <summary>Keeps the file open until <see cref="Dispose"/>, because it is about to be unlinked or replaced.</summary>
    /// <param name="isNeeded">True when it has readers, so that a closed file must be opened now.</param>
    public void KeepOpen(bool isNeeded)
    {
        bool isOpened = false;
        lock (_gate)
        {
            if (isNeeded && !_isPinned && _callsInFlight == NotOpen)
            {
                try
                {
                    _file = _files.OpenUntracked(Path, DiskAccess.ReadWrite);
                    Volatile.Write(ref _callsInFlight, 0);
                    isOpened = true;
                }
                catch (DiskException)
                {
                    // The next read reports the error.
                }
            }

            _isPinned = true;
        }

        if (isOpened)
        {
            _files.Add(this);
        }
    }

    /// <summary>Closes the file permanently, without syncing it.</summary>
    public void Dispose()
    {
        IDiskFile? open;
        lock (_syncGate)
        {
            lock (_gate)
            {
                Invariant.Require(_callsInFlight <= 0);
                _isPinned = true;
                open = _file;
                _file = null;
                Volatile.Write(ref _callsInFlight, NotOpen);
            }
        }

        if (open is not null)
        {
            _files.Remove(this);
            open.Dispose();
        }
    }

    /// <summary>True when the file was used since the last call.</summary>
    internal bool ClearRecentlyUsed()
    {
        bool wasUsed = _wasUsed;
        _wasUsed = false;
        return wasUsed;
    }

    /// <summary>Closes the file unless it is in use or pinned. For <see cref="OpenFiles"/>, under its lock.</summary>
    internal bool TryClose(bool evenUnsynced)
    {
        if (!_gate.TryEnter())
        {
            return false; // another thread is opening it, and may wait for the lock that the caller holds
        }

        try
        {
            if (_isPinned || (_isUnsynced && !evenUnsynced) || Interlocked.CompareExchange(ref _callsInFlight, NotOpen, 0) != 0)
            {
                return false;
            }

            if (_isUnsynced)
            {
                if (!evenUnsynced)
                {
                    Volatile.Write(ref _callsInFlight, 0); // written between the two checks
                    return false;
                }

                try
                {
                    SyncUnlessFailed(_file!, static file => file.Sync());
                }
                catch
                {
                    Volatile.Write(ref _callsInFlight, 0); // it stays open
                    throw;
                }

                _isUnsynced = false;
            }

            _file!.Dispose();
            _file = null;
            return true;
        }
        finally
        {
            _gate.Exit();
        }
    }

    private T Query<T>(Func<IDiskFile, T> query)
    {
        IDiskFile file = Enter();
        try
        {
            return query(file);
        }
        finally
        {
            Exit();
        }
    }

    /// <summary>Returns the file, reopening it if needed. It stays open until <see cref="Exit"/>.</summary>
    private IDiskFile Enter(bool toChange = false) => TryEnterOpen() ?? Reopen(toChange);

    private IDiskFile? TryEnterOpen()
    {
        int calls = Volatile.Read(ref _callsInFlight);
        while (calls != NotOpen)
        {
            int seen = Interlocked.CompareExchange(ref _callsInFlight, calls + 1, calls);
            if (seen == calls)
            {
                _wasUsed = true;
                return _file!;
            }

            calls = seen;
        }

        return null;
    }

    private IDiskFile Reopen(bool toChange)
    {
        IDiskFile file;
        lock (_gate)
        {
            if (_callsInFlight != NotOpen)
            {
                Interlocked.Increment(ref _callsInFlight); // another thread opened it first, and the gate keeps it open
                return _file!;
            }

            if (_isPinned)
            {
                throw new DiskReadException("open", Path, 0, "the file was deleted or replaced, and is not open any more");
            }

            try
            {
                file = _file = _files.OpenUntracked(Path, DiskAccess.ReadWrite);
            }
            catch (DiskFailedException e) when (e.Errno != 0 && !toChange)
            {
                throw new DiskReadException(e.Operation, Path, e.Errno, "the segment cannot be opened again: " + e.Message);
            }

            _wasUsed = true;
            Volatile.Write(ref _callsInFlight, 1);
        }

        _files.Add(this);
        return file;
    }

    private void Exit() => Interlocked.Decrement(ref _callsInFlight);

    private void ExitWritten()
    {
        _isUnsynced = true;
        Exit();
    }

    private void Sync(Action<IDiskFile> sync)
    {
        lock (_syncGate)
        {
            IDiskFile file;
            try
            {
                file = Enter(toChange: true);
            }
            catch (DiskReadException) when (_syncFailure is null)
            {
                return; // it was synced when it was closed, and deleted since
            }

            try
            {
                _isUnsynced = false; // later writes set the flag again
                SyncUnlessFailed(file, sync);
            }
            catch
            {
                _isUnsynced = true;
                throw;
            }
            finally
            {
                Exit();
            }
        }
    }

    /// <summary>Repeats an earlier failure, because a second sync would succeed without writing the lost bytes.</summary>
    private void SyncUnlessFailed(IDiskFile file, Action<IDiskFile> sync)
    {
        if (_syncFailure is { } failure)
        {
            throw failure;
        }

        try
        {
            int changes = Volatile.Read(ref _changesToSync);
            long evictedEnd = Interlocked.Exchange(ref _evictedEnd, 0);
            _dirty.Clear();
            sync(file);
            _changesSynced = changes;
            if (evictedEnd > 0)
            {
                file.Evict(evictedEnd);
            }
        }
        catch (DiskFailedException e)
        {
            _syncFailure = e;
            throw;
        }
    }
}
