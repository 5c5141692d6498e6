namespace LogBroker.Storage;

/// <summary>
/// Appends commits to the journal's files, one at a time, and tracks which files are free. Each commit is synced before its call returns.
/// Thread-safe. J-numbers refer to docs/internals/storage.md.
/// </summary>
/// <remarks>
/// A file is first written, or written again, only after a durable commit has said that it is available (J4). One block always stays free
/// for that commit. Failure policy: <see cref="DiskFullException"/> leaves a torn commit that the next one overwrites. After any other
/// failure every write throws.
/// </remarks>
internal sealed class JournalWriter(Guid id, int fileBytes, StorageMetrics metrics, TimeProvider time, Action needsMaintenance)
    : IDisposable
{
    /// <summary>A log's acknowledgements wait while its rolled segment is synced. So little may be left to write.</summary>
    private const long UnsyncedBytesPerSegmentMax = 512 * 1024;

    private readonly Lock _gate = new();

    // Guarded by _gate.
    private readonly List<IDiskFile> _files = [];
    private readonly Queue<IDiskFile> _free = new();
    private readonly Queue<(IDiskFile File, long LastSequence)> _filled = new();
    private readonly JournalCommit _withoutBytes = new();
    private List<SegmentFile> _unsynced = []; // the segments with entries from _checkpointEnd on
    private long _unsyncedBytes;
    private IDiskFile? _current;
    private int _position;
    private long _sequence = 1; // of the next commit
    private long _firstNeeded = 1;
    private long _lastObsoleting;
    private long _checkpointEnd = 1;
    private DiskFailedException? _failure;

    // Written under _gate, and read without it, because it is held during a sync.
    private volatile int _room;
    private volatile int _freeFiles;
    private volatile int _filledFiles;
    private volatile int _unsyncedSegments;
    private volatile bool _hasMuchUnsynced;

    public Guid Id => id;

    /// <summary>
    /// The length of the longest commit with bytes that fits now. A quarter of the last file is left for commits that make entries
    /// obsolete, because without room a truncation has to wait for a whole checkpoint.
    /// </summary>
    public int Room => Math.Max(0, _room - (fileBytes / JournalCommit.BlockBytes / 4 * JournalCommit.BlockBytes));

    public int FreeFiles => _freeFiles;

    /// <summary>The number of files that a checkpoint would free.</summary>
    public int FilledFiles => _filledFiles;

    /// <summary>The number of segments that got entries after the last checkpoint began.</summary>
    public int UnsyncedSegments => _unsyncedSegments;

    /// <summary>True when those segments have so many unsynced bytes, on average, that a checkpoint should begin now.</summary>
    public bool HasMuchUnsynced => _hasMuchUnsynced;

    public bool IsUnsynced(SegmentFile segment) => segment.JournalSequence >= Volatile.Read(ref _checkpointEnd);

    /// <summary>Takes a new, durable file into use.</summary>
    public void AddFile(IDiskFile file)
    {
        lock (_gate)
        {
            _current ??= file;
            _withoutBytes.Clear();
            Write(_withoutBytes, _firstNeeded, _files.Count + 1);
            _files.Add(file);
            if (file != _current)
            {
                _free.Enqueue(file);
            }

            Publish();
        }
    }

    /// <summary>Writes a commit with bytes of segments. False if there is no room.</summary>
    public bool TryWrite(JournalCommit commit)
    {
        lock (_gate)
        {
            if (commit.PaddedBytes > Room)
            {
                return false;
            }

            // Noted before the write, because one that fails may still leave a valid commit.
            foreach (SegmentFile segment in commit.Segments)
            {
                if (!IsUnsynced(segment))
                {
                    _unsynced.Add(segment);
                }

                segment.JournalSequence = _sequence;
            }

            _unsyncedBytes += commit.Length;
            Write(commit, _firstNeeded, _files.Count);
            return true;
        }
    }

    /// <summary>True if a replay would write into this segment.</summary>
    public bool HasEntriesOf(SegmentFile segment) => segment.JournalSequence >= Volatile.Read(ref _firstNeeded);

    /// <summary>Makes the entries of a synced segment obsolete. False if there is no room.</summary>
    public bool TryMakeObsolete(SegmentFile segment)
    {
        lock (_gate)
        {
            if (!HasEntriesOf(segment))
            {
                return true;
            }

            if (_room == 0)
            {
                return false;
            }

            long sequence = _sequence;
            _withoutBytes.Clear();
            _withoutBytes.AddObsolete(segment);
            Write(_withoutBytes, _firstNeeded, _files.Count);
            _lastObsoleting = sequence;
            segment.JournalSequence = 0;
            return true;
        }
    }

    /// <summary>Returns the segments that got entries since the last call. Sync them all, then call <see cref="EndCheckpoint"/>.</summary>
    public List<SegmentFile> BeginCheckpoint()
    {
        lock (_gate)
        {
            List<SegmentFile> unsynced = _unsynced;
            _unsynced = [];
            _unsyncedBytes = 0;
            Volatile.Write(ref _checkpointEnd, _sequence);
            Publish();
            return unsynced;
        }
    }

    /// <summary>Frees the commits from before <see cref="BeginCheckpoint"/>.</summary>
    public void EndCheckpoint()
    {
        lock (_gate)
        {
            if (_room == 0 && !IsOldestFileSynced())
            {
                return; // the last block is for a checkpoint that frees a file, and the next one does
            }

            _withoutBytes.Clear();
            Write(_withoutBytes, _checkpointEnd, _files.Count);
            Volatile.Write(ref _firstNeeded, _checkpointEnd);
            while (IsOldestFileSynced())
            {
                _free.Enqueue(_filled.Dequeue().File);
            }

            Publish();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (IDiskFile file in _files)
            {
                file.Dispose();
            }
        }
    }

    private bool IsOldestFileSynced() => _filled.Count > 0 && _filled.Peek().LastSequence < _checkpointEnd;

    private void Write(JournalCommit commit, long firstNeeded, int files)
    {
        if (_failure is not null)
        {
            throw _failure;
        }

        if (_position + commit.PaddedBytes > fileBytes)
        {
            _filled.Enqueue((_current!, _sequence - 1));
            _current = _free.Dequeue();
            _position = 0;
        }

        ReadOnlySpan<byte> bytes = commit.Finish(new JournalHeader(id, _sequence, firstNeeded, _lastObsoleting, files, fileBytes));
        try
        {
            _current!.Write(_position, bytes);
            long started = time.GetTimestamp();
            _current.SyncData();
            metrics.FsyncSeconds.Record(time.GetElapsedTime(started).TotalSeconds);
            metrics.JournalBytes.Add(bytes.Length);
            _position += bytes.Length;
            _sequence++;
        }
        catch (DiskFailedException e)
        {
            _failure = e;
            throw;
        }
        finally
        {
            Publish();
        }
    }

    private void Publish()
    {
        // Each checkpoint ends with a commit that delays the others, so one busy log causes at most two for each file.
        bool hasMuchUnsynced = _unsyncedBytes > Math.Max(fileBytes / 2, _unsynced.Count * UnsyncedBytesPerSegmentMax);
        bool hasNewWork = _filled.Count > _filledFiles
            || (_unsynced.Count > 0 && _unsyncedSegments == 0)
            || (hasMuchUnsynced && !_hasMuchUnsynced);
        _hasMuchUnsynced = hasMuchUnsynced;
        _room = Math.Max(0, (_free.Count > 0 ? fileBytes : fileBytes - _position) - JournalCommit.BlockBytes);
        _freeFiles = _free.Count;
        _filledFiles = _filled.Count;
        _unsyncedSegments = _unsynced.Count;
        if (hasNewWork)
        {
            needsMaintenance();
        }
    }
}
