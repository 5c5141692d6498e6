namespace LogBroker.Storage;

/// <summary>
/// A node's journal. A group commit copies small appends of many logs into it and syncs one file instead of one for each log. The segments
/// are synced later, in the background. After a crash, <see cref="JournalContents"/> gives them back what they lack. J-numbers refer to
/// docs/internals/storage.md.
/// </summary>
/// <remarks>
/// The flush thread commits, any log's writer calls <see cref="Release"/>, and one thread at a time calls <see cref="Maintain"/>.
/// Failure policy: without room, disk space or descriptors, group commits sync their files directly. A failed write or sync is thrown, and
/// the caller ends the process.
/// </remarks>
public sealed class Journal : IDisposable
{
    /// <summary>One file is written while a checkpoint frees the other.</summary>
    private const int FilesMin = 2;

    /// <summary>The journal takes at most the disk's size divided by this.</summary>
    private const int DiskShare = 32;

    /// <summary>A file is added only while producers could still write this many times its size.</summary>
    private const long FreeSpaceFactor = 8;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly JournalDirectory _directory;
    private readonly JournalSettings _settings;
    private readonly DiskSpaceGuard _space;
    private readonly TimeProvider _time;
    private readonly Action<Guid?> _recordId;
    private readonly JournalWriter _writer;
    private readonly JournalCheckpoint _checkpoint;

    // Written by the flush thread.
    private long _syncsSavable;

    private volatile bool _isClosed;

    // Written by Maintain.
    private volatile bool _isStarted;
    private int _files;
    private int _filesMax;
    private bool _growsAfterCheckpoint;
    private long? _refusedAt;
    private long? _unsyncedSince;

    /// <summary>Changes nothing on the disk yet. <paramref name="recordId"/> durably puts the id into <c>meta.json</c>.</summary>
    internal Journal(
        JournalDirectory directory,
        Guid id,
        JournalSettings settings,
        DiskSpaceGuard space,
        StorageMetrics metrics,
        TimeProvider time,
        Action<Guid?> recordId)
    {
        _directory = directory;
        _settings = settings;
        _space = space;
        _time = time;
        _recordId = recordId;
        _writer = new JournalWriter(id, settings.FileBytes, metrics, time, () => NeedsMaintenance?.Invoke());
        _checkpoint = new JournalCheckpoint(_writer);
        _filesMax = (int)(Math.Min(settings.BytesMax, _space.Space.TotalBytes / DiskShare) / settings.FileBytes);
    }

    /// <summary>Called on any thread when <see cref="Maintain"/> has new work.</summary>
    internal Action? NeedsMaintenance { get; set; }

    /// <summary>See <see cref="JournalSettings.EntryBytesMax"/>.</summary>
    internal int EntryBytesMax => _settings.EntryBytesMax;

    /// <summary>See <see cref="JournalSettings.RecoveryCheckpointDelay"/>.</summary>
    internal TimeSpan RecoveryCheckpointDelay => _settings.RecoveryCheckpointDelay;

    /// <summary>True when a checkpoint should not pause, because group commits may soon find no room.</summary>
    internal bool IsNearlyFull => _writer.FreeFiles == 0;

    /// <summary>The number of segments that wait for the next checkpoint.</summary>
    internal int UnsyncedSegments => _writer.UnsyncedSegments;

    private bool IsWanted => _filesMax >= FilesMin && Volatile.Read(ref _syncsSavable) >= _settings.SyncsBeforeStart;

    /// <summary>True if a segment is one of the <see cref="UnsyncedSegments"/>.</summary>
    internal bool IsUnsynced(SegmentFile segment) => _writer.IsUnsynced(segment);

    /// <summary>How long a commit with the appends of this many logs may be; 0 if they must be synced directly.</summary>
    internal int RoomFor(int logs)
    {
        if (_filesMax < FilesMin)
        {
            return 0;
        }

        if (!_isStarted)
        {
            Volatile.Write(ref _syncsSavable, _syncsSavable + logs);
            if (IsWanted)
            {
                NeedsMaintenance?.Invoke();
            }

            return 0;
        }

        return _space.IsFull ? 0 : _writer.Room;
    }

    /// <summary>Makes a commit durable (J1). False if the journal or the disk is full: its segments must then be synced directly.</summary>
    internal bool TryCommit(JournalCommit commit)
    {
        try
        {
            return _writer.TryWrite(commit);
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            return false; // a copy-on-write file system needs space even to overwrite
        }
    }

    /// <summary>
    /// Syncs a segment that has entries, then makes them obsolete, durably (J2). Call it before the file is shortened, replaced, deleted or
    /// closed, while no group commit can add to it.
    /// </summary>
    internal void Release(SegmentFile segment)
    {
        if (!_writer.HasEntriesOf(segment))
        {
            return;
        }

        segment.SyncIfWritten();
        if (_isClosed)
        {
            return; // the disk was too full to remove the journal, and no file changes before the replay
        }

        _space.RetryWhileFull(() =>
        {
            while (!_writer.TryMakeObsolete(segment))
            {
                _checkpoint.RunWhole(threads: 0);
            }
        });
    }

    /// <summary>Does one step of the background work: creates a file, starts the journal, or goes on with a checkpoint.</summary>
    /// <returns>Zero after a step; else the time until the next one is due, which may be infinite.</returns>
    internal TimeSpan Maintain(DiskPacer pacer)
    {
        if (!IsWanted)
        {
            return Timeout.InfiniteTimeSpan;
        }

        try
        {
            if (TryAddFile(pacer))
            {
                return TimeSpan.Zero;
            }

            if (_isStarted)
            {
                return Checkpoint(pacer);
            }

            if (_files < FilesMin || IsPausedAfterRefusal())
            {
                return RetryPause;
            }

            _recordId(_writer.Id);
            _isStarted = true;
            return TimeSpan.Zero;
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            _refusedAt = _time.GetTimestamp();
            return RetryPause;
        }
    }

    /// <summary>
    /// Syncs all segments and removes the journal, so that the next start replays nothing (J7). Call it at a clean shutdown, after
    /// the last group commit and the last <see cref="Maintain"/>. On a full disk the journal stays, and the next start removes it.
    /// </summary>
    /// <param name="threads">Additional threads that sync segments.</param>
    public void Close(int threads)
    {
        _isClosed = true;
        if (_files == 0)
        {
            return;
        }

        try
        {
            if (_isStarted)
            {
                _checkpoint.RunWhole(threads);
            }

            _directory.MarkDone();
            _recordId(null);
            Dispose();
            _directory.Delete();
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            // The next start replays bytes that the segments have already.
        }
    }

    /// <summary>Closes the files as they are, as a crash would.</summary>
    public void Dispose() => _writer.Dispose();

    private bool IsPausedAfterRefusal() => _refusedAt is { } refusedAt && _time.GetElapsedTime(refusedAt) < RetryPause;

    /// <summary>Keeps one file ready ahead of the commits, within the limits of size and free space.</summary>
    private bool TryAddFile(DiskPacer pacer)
    {
        if (_writer.FreeFiles > 0 || _files >= _filesMax || _growsAfterCheckpoint || IsPausedAfterRefusal())
        {
            return false;
        }

        DiskSpace space = _space.Space;
        if (space.FreeBytes - _space.HeadroomBytes(space.TotalBytes) < FreeSpaceFactor * _settings.FileBytes)
        {
            return false;
        }

        IDiskFile file = _directory.CreateFile(_files, _settings.FileBytes, pacer);
        try
        {
            _writer.AddFile(file);
        }
        catch (DiskException)
        {
            // A commit may have counted the file, so it is neither deleted nor created again.
            _filesMax = _files;
            file.Dispose();
            throw;
        }

        _files++;

        // Commits can fill files as fast as they are created. No checkpoint would then run until the journal is full.
        _growsAfterCheckpoint = _writer.HasMuchUnsynced;
        return true;
    }

    private TimeSpan Checkpoint(DiskPacer pacer)
    {
        bool isFilling = _writer.FilledFiles > 0 && (IsNearlyFull || 2 * _writer.FilledFiles >= _filesMax);
        if (!_checkpoint.IsRunning && !isFilling && !_writer.HasMuchUnsynced)
        {
            if (UnsyncedSegments == 0)
            {
                return Timeout.InfiniteTimeSpan;
            }

            _unsyncedSince ??= _time.GetTimestamp();
            TimeSpan wait = _settings.CheckpointInterval - _time.GetElapsedTime(_unsyncedSince.Value);
            if (wait > TimeSpan.Zero)
            {
                return wait;
            }
        }

        _unsyncedSince = null;
        _checkpoint.Step(IsNearlyFull ? null : pacer);
        _growsAfterCheckpoint &= _checkpoint.IsRunning;
        return TimeSpan.Zero;
    }
}
