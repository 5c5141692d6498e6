using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// One segment file with its indexes and slices. Only its owner, the log's writer, appends to it, closes it and removes it. Readers take
/// slices (ranges of batches) and a flush lane syncs; both hold the segment meanwhile. The file is closed when the log and the last
/// holder have released it.
/// Failure policy: disk exceptions go to the caller, which ends the process on failed writes and syncs.
/// </summary>
internal sealed class Segment
{
    private const int ReadAheadBytes = 8 * 1024 * 1024;

    private static long _lastId;

    private readonly Lock _gate = new();
    private readonly string _directory;

    // Only recovery replaces it, before the segment is shared.
    private SegmentFile _file;

    // Guarded by _gate.
    private int _holders = 1;
    private bool _retired;
    private bool _isReserved;
    private SegmentSlice? _slices;

    // Written by readers; a race only causes a redundant read-ahead.
    private long _readAheadEnd;

    // Written by the owner of the log, read by anyone.
    private long _bytes;
    private long _next;
    private CachedTail _cachedTail;

    // Set by the owner after a write, cleared by a flush lane before its sync.
    private int _dirty;
    private int _nameUnsynced;

    // Set by the owner of the log.
    private bool _isUnlinked;

    public Segment(LogEnvironment env, string directory, Offset baseOffset, SegmentFile file, long fileBytes)
    {
        Env = env;
        _directory = directory;
        _file = file;
        Base = baseOffset;
        FileBytes = fileBytes;
        _next = baseOffset.Value;
        Index = new SegmentIndex(directory, baseOffset, env.KeepsCaches);
    }

    /// <summary>Unique in the process.</summary>
    public long Id { get; } = Interlocked.Increment(ref _lastId);

    public LogEnvironment Env { get; }

    /// <summary>Its entry in the <see cref="MappingCache"/>, which sets it under its lock. Any thread reads it.</summary>
    public SegmentMapping? Mapping { get; set; }

    public Offset Base { get; }

    public string Path => SegmentName.PathOf(_directory, Base, SegmentName.Log);

    /// <summary>False when another segment has taken over the names of its files. Any thread.</summary>
    public bool IsLinked => !Volatile.Read(ref _isUnlinked);

    public SegmentFile File => _file;

    public SegmentIndex Index { get; }

    /// <summary>Appended bytes. The rest of the file is preallocated.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Offset after the last record.</summary>
    public Offset NextOffset => new(Volatile.Read(ref _next));

    /// <summary>Length of the file, including the unwritten tail. Exact only for the owner.</summary>
    public long FileBytes { get; private set; }

    /// <summary>When its records were appended. Owner only.</summary>
    public SegmentTimes Times { get; set; } = SegmentTimes.None;

    /// <summary>True when all records were appended more than retentionMs ago; never with -1. Owner only.</summary>
    public bool HasExpired(long retentionMs, long nowMs) => Times.HasExpired(retentionMs, nowMs);

    /// <summary>True when the last entry is a record, not an epoch marker. Owner only.</summary>
    public bool EndsWithRecord { get; set; }

    /// <summary>True when nothing is appended any more.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>True while written bytes or directory entries need a sync.</summary>
    public bool IsDirty => Volatile.Read(ref _dirty) != 0 || IsDirectoryUnsynced;

    /// <summary>True while directory entries need a sync.</summary>
    public bool IsDirectoryUnsynced => Volatile.Read(ref _nameUnsynced) != 0;

    /// <summary>Publishes that bytes were appended.</summary>
    public void OnAppended(long bytes, Offset next)
    {
        _cachedTail.OnAppend(_bytes, Env.Time);
        Volatile.Write(ref _dirty, 1);
        Volatile.Write(ref _next, next.Value);
        Volatile.Write(ref _bytes, bytes);
    }

    /// <summary>Sets the state that recovery found.</summary>
    public void OnRecovered(long bytes, Offset next, bool endsWithRecord)
    {
        Volatile.Write(ref _next, next.Value);
        Volatile.Write(ref _bytes, bytes);
        EndsWithRecord = endsWithRecord;
    }

    /// <summary>Continues with a copy of the recovered bytes that has replaced the file. Only for recovery.</summary>
    public void ReplaceFile(SegmentFile copy)
    {
        CloseFile();
        _file = copy;
        FileBytes = Bytes;
    }

    public void MarkDirectoryUnsynced() => Volatile.Write(ref _nameUnsynced, 1);

    public void MarkDirty() => Volatile.Write(ref _dirty, 1);

    public bool TryClearDirectoryUnsynced() => Interlocked.Exchange(ref _nameUnsynced, 0) != 0;

    public bool TryClearDirty() => Interlocked.Exchange(ref _dirty, 0) != 0;

    /// <summary>Lengthens or trims the file. Never below the appended bytes, so never under a slice.</summary>
    public void SetFileBytes(long bytes)
    {
        Invariant.Require(bytes >= Bytes);
        _file.SetLength(bytes);
        FileBytes = bytes;
    }

    /// <summary>Reserves the segment until <see cref="EndReserve"/>; readers must retry meanwhile. False while it is held.</summary>
    public bool TryReserve()
    {
        lock (_gate)
        {
            _isReserved = _holders == 1;
            return _isReserved;
        }
    }

    public void EndReserve()
    {
        lock (_gate)
        {
            _isReserved = false;
        }
    }

    /// <summary>Ends the segment after its last record: what follows belongs to the next segment now. Only while it is reserved.</summary>
    public void EndAfterRecords(long bytes)
    {
        Volatile.Write(ref _bytes, bytes);
        EndsWithRecord = true;
    }

    /// <summary>Trims the file and writes the indexes; nothing is appended afterwards.</summary>
    public void Close()
    {
        try
        {
            SetFileBytes(Bytes);
        }
        catch (DiskFullException)
        {
            // btrfs needs free space to truncate a file. The trailing zeros stay until a later start removes them.
        }

        Index.Close(Env.Disk);
        IsClosed = true;
        MarkDirty();
        MarkDirectoryUnsynced();
    }

    /// <summary>
    /// Call before the files are unlinked or replaced. Current holders can continue to read; new holders are refused if a read would have
    /// to open the file.
    /// </summary>
    public void PrepareUnlink()
    {
        Index.Detach();
        lock (_gate)
        {
            Volatile.Write(ref _isUnlinked, true);
            _file.KeepOpen(isNeeded: _holders > 1 || Mapping is not null); // a mapped file can be shortened only through a descriptor
        }
    }

    /// <summary>Marks a segment that was found already closed.</summary>
    public void MarkClosed() => IsClosed = true;

    /// <summary>Keeps the segment readable until <see cref="Release"/>. False when the log has released or reserved it.</summary>
    public bool TryHold()
    {
        lock (_gate)
        {
            if (RefusesHolders)
            {
                return false;
            }

            _holders++;
            return true;
        }
    }

    /// <summary>Releases a hold from <see cref="TryHold"/>.</summary>
    public void Release()
    {
        bool last;
        lock (_gate)
        {
            last = --_holders == 0;
        }

        if (last)
        {
            CloseFile();
        }
    }

    /// <summary>Registers a slice. False when the log has released or reserved the segment.</summary>
    public bool TryAddSlice(SegmentSlice slice)
    {
        lock (_gate)
        {
            if (RefusesHolders)
            {
                return false;
            }

            _holders++;
            slice.NextSlice = _slices;
            if (_slices is not null)
            {
                _slices.PreviousSlice = slice;
            }

            _slices = slice;
            return true;
        }
    }

    public void Return(SegmentSlice slice)
    {
        lock (_gate)
        {
            if (slice.PreviousSlice is null)
            {
                _slices = slice.NextSlice;
            }
            else
            {
                slice.PreviousSlice.NextSlice = slice.NextSlice;
            }

            if (slice.NextSlice is not null)
            {
                slice.NextSlice.PreviousSlice = slice.PreviousSlice;
            }

            slice.NextSlice = slice.PreviousSlice = null;
        }

        Release();
    }

    /// <summary>Releases the log's reference; call once. True when no holder is left, so the segment is closed.</summary>
    public bool Retire()
    {
        lock (_gate)
        {
            if (_retired)
            {
                return _holders == 0;
            }

            _retired = true;
            if (--_holders > 0)
            {
                _file.KeepOpen(isNeeded: true); // it may be unlinked
                return false;
            }
        }

        CloseFile();
        return true;
    }

    /// <summary>
    /// Closes a segment whose file stays, unless it is retired. Only for recovery. <see cref="Retire"/> would leave its descriptor to the
    /// <see cref="DeleteScheduler"/>, where those of many partitions add up.
    /// </summary>
    public void CloseNow()
    {
        if (!IsRetired)
        {
            Env.Mappings.Drop(Mapping);
            _file.Dispose();
        }
    }

    /// <summary>True when the log has released it.</summary>
    public bool IsRetired
    {
        get
        {
            lock (_gate)
            {
                return _retired;
            }
        }
    }

    /// <summary>True when the log has released it or replaced its file, so that a fault in it is no damage of the log.</summary>
    public bool IsRemoved => IsRetired || !IsLinked;

    /// <summary>True when only the caller's hold is left.</summary>
    public bool HasSingleHolder
    {
        get
        {
            lock (_gate)
            {
                return _holders == 1;
            }
        }
    }

    /// <summary>Revokes the slices of a released segment that are older than allowed. True while some are left.</summary>
    public bool RevokeSlices(long issuedBefore)
    {
        List<SegmentSlice>? expired = null;
        bool hasHolders;
        lock (_gate)
        {
            hasHolders = _holders > 0;
            for (SegmentSlice? slice = _slices; slice is not null; slice = slice.NextSlice)
            {
                if (slice.IssuedAt < issuedBefore)
                {
                    (expired ??= []).Add(slice);
                }
            }
        }

        foreach (SegmentSlice slice in expired ?? [])
        {
            slice.Revoke();
        }

        return hasHolders;
    }

    /// <summary>
    /// Announces that a reader of the whole segment is about to read this range. The disk then loads what follows while the range is
    /// checked and sent. Without the hint the kernel reads ahead only a little at a time.
    /// </summary>
    public void ReadAhead(long at, int bytes)
    {
        if (IsJustWritten(at))
        {
            return;
        }

        long end = Math.Min(at + bytes + ReadAheadBytes, Bytes);
        long requested = Volatile.Read(ref _readAheadEnd);
        long from = requested > at && requested <= end ? requested : at;
        if (from > at && end - from < ReadAheadBytes / 2 && end < Bytes)
        {
            return;
        }

        Volatile.Write(ref _readAheadEnd, end);
        if (from < end && !(_file.IsInMemory(from, 1) is true && _file.IsInMemory(end - 1, 1) is true))
        {
            _file.Prefetch(from, end - from, Env.Pacer);
        }
    }

    /// <summary>
    /// Loads a range at the pacer's speed before it is read, if this thread may wait and small commits need the disk. Otherwise the read
    /// itself loads it. Call while holding the segment.
    /// </summary>
    public void LoadPaced(long at, long end)
    {
        DiskPacer pacer = Env.Pacer;
        if (!DiskPacer.PacesReadsOfThisThread || !pacer.HasSmallCommits || IsJustWritten(at))
        {
            return;
        }

        while (at < end)
        {
            long bytes = Math.Min(pacer.PieceBytes, end - at);
            if (_file.IsInMemory(at, bytes) is false)
            {
                using DiskPermit permit = pacer.Acquire(Math.Max(end, Bytes) - at);
                bytes = permit.Bytes;
                _file.Load(at, bytes);
            }

            at += bytes;
        }
    }

    /// <summary>
    /// Loads a range that will be sent without being read first, if this thread may wait for the disk. Otherwise the sender would wait.
    /// Call while holding the segment.
    /// </summary>
    public void LoadIfCold(long at, long end)
    {
        if (DiskPacer.PacesReadsOfThisThread && IsProbablyCold(at, end - at))
        {
            LoadPaced(at, end);
            _file.Load(at, end - at);
        }
    }

    /// <summary>
    /// True when a read of this range would probably wait for the disk. If the file system cannot report that, only the active segment
    /// counts as cached. Call while holding the segment.
    /// </summary>
    public bool IsProbablyCold(long at, long bytes) => !_file.IsOpen || !(IsJustWritten(at) || (_file.IsInMemory(at, bytes) ?? !IsClosed));

    /// <summary>
    /// Throws when another process has truncated the file before a byte. Loading mapped pages does not detect a truncation inside a page,
    /// where a mapping shows zeros. Call while holding the segment.
    /// </summary>
    public void RequireLength(long end)
    {
        long length = _file.Length;
        if (length < end)
        {
            throw new DiskReadException("read", Path, 0, $"the file ends before byte {end}: it was truncated to {length} bytes");
        }
    }

    /// <summary>Copies bytes out. Call while holding the segment.</summary>
    public void Copy(long at, Span<byte> destination)
    {
        if (_file.Read(at, destination) != destination.Length)
        {
            throw new DiskReadException("pread", Path, 0, $"the file ends before byte {at + destination.Length}");
        }
    }

    /// <summary>Deletes the index files and then the log file, so that a crash leaves no index without its log.</summary>
    public void DeleteFiles()
    {
        Index.DeleteFiles(Env.Disk);
        Env.Disk.DeleteFile(SegmentName.PathOf(_directory, Base, SegmentName.Log));
    }

    private bool IsJustWritten(long at) => !IsClosed && _cachedTail.Contains(at, Bytes, Env.Time);

    /// <summary>Drops the mapping and closes the descriptor, because either would hold the disk space of a deleted file.</summary>
    private void CloseFile()
    {
        Env.Mappings.Drop(Mapping);
        if (Env.Deletions is { } deletions)
        {
            deletions.Close(_file);
        }
        else
        {
            _file.Dispose();
        }
    }

    /// <summary>Read while holding _gate.</summary>
    private bool RefusesHolders => _retired || _isReserved || (_isUnlinked && !_file.IsOpen);
}
