using System.Collections.Concurrent;

namespace LogBroker.Storage;

/// <summary>
/// Frees the space of deleted files on a thread of its own, in paced steps, because that can take half a second for a segment. A file
/// system frees a file when its last name, descriptor and mapping are gone. So this class keeps each file open while its name is removed,
/// and it closes and unmaps the segments of open logs. It keeps no state on disk: after a crash the file system frees files without a name.
/// Thread-safe. A failed sync or truncation ends the process.
/// </summary>
public sealed class DeleteScheduler : IDisposable
{
    /// <summary>A segment has two index files.</summary>
    private const int FilesPerSegment = 3;

    private const int RetryMs = 1_000;

    private readonly LogEnvironment _env;
    private readonly IDisk _disk;
    private readonly DeletionSettings _settings;
    private readonly DeletionPace _pace;
    private readonly int _unlinkedMax;
    private readonly Thread? _thread;
    private readonly WakeSignal _wake = new();
    private readonly ManualResetEventSlim _stopping = new();
    private readonly ConcurrentQueue<SegmentMapping> _mappings = new();
    private readonly ConcurrentQueue<PendingFile> _files = new();
    private readonly ConcurrentQueue<PendingDirectory> _directories = new();

    // Orders additions to the queues and the stop, so that the thread's last pass finds all of them.
    private readonly Lock _gate = new();

    private int _unlinked;
    private int _isRetentionWaiting;
    private volatile bool _hasFailed;

    internal DeleteScheduler(LogEnvironment env, IDisk disk, DeletionSettings settings)
    {
        _env = env;
        _disk = disk;
        _settings = settings;
        _pace = new DeletionPace(settings, env.Space, env.Time, pause => _stopping.Wait(pause));
        _unlinkedMax = Math.Max(2 * FilesPerSegment, env.Files.CountMax / 2);
        if (settings.HasThread)
        {
            _thread = new Thread(Run) { IsBackground = true, Name = "deletions" };
            _thread.Start();
        }
    }

    /// <summary>True once after <see cref="AdmitSegments"/> has refused a segment, as soon as the earlier files are freed.</summary>
    public bool TakeRetentionRetry() =>
        Volatile.Read(ref _isRetentionWaiting) != 0
        && Volatile.Read(ref _unlinked) == 0
        && Interlocked.Exchange(ref _isRetentionWaiting, 0) != 0;

    /// <summary>Frees everything that waits, without pauses, and stops the thread. Later callers free their files themselves.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _stopping.Set();
        }

        _wake.Set();
        if (_thread is null)
        {
            RunPending();
        }
        else
        {
            _thread.Join();
        }
    }

    /// <summary>
    /// Returns how many of these segments retention may delete now. It leaves half of the scheduler's descriptors to deletions that cannot
    /// wait, and deletes the other segments after <see cref="TakeRetentionRetry"/>.
    /// </summary>
    internal int AdmitSegments(int count)
    {
        int capacity = Math.Max(0, (_unlinkedMax / 2) - Volatile.Read(ref _unlinked)) / FilesPerSegment;
        if (count > capacity)
        {
            Volatile.Write(ref _isRetentionWaiting, 1);
        }

        return Math.Min(count, capacity);
    }

    /// <summary>Runs an action that removes a file's name. If the file cannot be kept open, that action also frees its space.</summary>
    internal void Unlink(string path, Action removeName) => Unlink(path, removeName, _env.Time.GetTimestamp());

    /// <summary>Unmaps a mapping that has no reference left, before any file that is closed afterwards.</summary>
    internal void Unmap(SegmentMapping mapping)
    {
        if (!TryEnqueue(_mappings, mapping))
        {
            _env.Mappings.Free(mapping);
        }
    }

    /// <summary>Closes the file of a segment that has no holder left. It may be deleted already, or before it is closed.</summary>
    internal void Close(SegmentFile file)
    {
        file.KeepOpen(isNeeded: false);
        Add(new PendingFile(file, IsUnlinked: false, _env.Time.GetTimestamp()));
    }

    /// <summary>Deletes a topic's or a replica's directory. It must durably have a name that the next start removes.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="onDeleted">Runs on the scheduler's thread afterwards.</param>
    internal void DeleteDirectory(string path, Action? onDeleted)
    {
        var directory = new PendingDirectory(path, onDeleted, _env.Time.GetTimestamp());
        if (!TryEnqueue(_directories, directory))
        {
            _ = TryDelete(directory);
        }
    }

    /// <summary>Frees the files and deletes the directories that wait. Returns false if a directory must be tried again.</summary>
    internal bool RunPending()
    {
        FreeFiles();
        for (int left = _directories.Count; left > 0 && _directories.TryDequeue(out PendingDirectory? directory); left--)
        {
            if (TryDelete(directory))
            {
                _env.Metrics.DeletionsPending.Add(-1);
            }
            else
            {
                _directories.Enqueue(directory);
            }
        }

        return _directories.IsEmpty;
    }

    private void Run()
    {
        while (!_stopping.IsSet)
        {
            _wake.Wait(RunPending() ? Timeout.Infinite : RetryMs);
        }

        _ = RunPending();
    }

    private void Unlink(string path, Action removeName, long requestedAt)
    {
        SegmentFile? file = TryOpen(path);
        try
        {
            removeName();
        }
        finally
        {
            if (file is not null)
            {
                Interlocked.Increment(ref _unlinked);
                Add(new PendingFile(file, IsUnlinked: true, requestedAt));
            }
        }
    }

    private SegmentFile? TryOpen(string path)
    {
        if (_stopping.IsSet || Volatile.Read(ref _unlinked) >= _unlinkedMax || !_disk.FileExists(path))
        {
            return null;
        }

        try
        {
            SegmentFile file = _env.Files.Open(path, DiskAccess.ReadWrite);
            file.KeepOpen(isNeeded: true);
            return file;
        }
        catch (DiskException e) when (e.Operation == "open")
        {
            return null;
        }
    }

    private void Add(PendingFile file)
    {
        if (!TryEnqueue(_files, file))
        {
            Free(file);
        }
    }

    private bool TryEnqueue<T>(ConcurrentQueue<T> queue, T item)
    {
        lock (_gate)
        {
            if (_stopping.IsSet)
            {
                return false;
            }

            _env.Metrics.DeletionsPending.Add(1);
            queue.Enqueue(item);
        }

        _wake.Set();
        return true;
    }

    private void FreeMappings()
    {
        while (_mappings.TryDequeue(out SegmentMapping? mapping))
        {
            _env.Mappings.Free(mapping);
            _env.Metrics.DeletionsPending.Add(-1);
        }
    }

    private void FreeFiles()
    {
        FreeMappings();
        while (_files.TryDequeue(out PendingFile file))
        {
            Free(file);
            _env.Metrics.DeletionsPending.Add(-1);
        }
    }

    /// <summary>A segment is in the queue twice, for its own descriptor and for its name. The later entry finds no other user.</summary>
    private void Free(PendingFile pending)
    {
        FreeMappings();
        long bytesLeft = 0;
        try
        {
            if (pending.File.IsOpen && !_stopping.IsSet && !_hasFailed)
            {
                bytesLeft = FileShortening.Shorten(_disk, pending.File, _settings, OnFreed);
            }

            pending.File.Dispose();
            OnFreed(bytesLeft);
        }
        catch (Exception e)
        {
            Fail($"deletion of {pending.File.Path}", e);
            pending.File.Dispose();
        }

        if (pending.IsUnlinked)
        {
            Interlocked.Decrement(ref _unlinked);
        }

        void OnFreed(long bytes)
        {
            if (bytes > 0)
            {
                FreeMappings();
                _pace.OnFreed(bytes, pending.RequestedAt);
            }
        }
    }

    /// <summary>Returns false if the directory is left because the disk is full, busy or unreadable.</summary>
    private bool TryDelete(PendingDirectory directory)
    {
        try
        {
            if (!_hasFailed)
            {
                DeleteTree(directory);
                directory.OnDeleted?.Invoke();
            }
        }
        catch (DiskException e) when (e is not DiskFailedException)
        {
            if (!directory.HasLoggedFailure)
            {
                directory.HasLoggedFailure = true;
                StorageLog.DeletionPostponed(_env.Log, directory.Path, e.Message);
            }

            return false;
        }
        catch (Exception e)
        {
            Fail($"deletion of {directory.Path}", e);
        }

        return true;
    }

    private void DeleteTree(PendingDirectory directory)
    {
        try
        {
            DirectoryTree.Delete(_disk, directory.Path, OwnFiles.IsOfTopic, DeleteFile);
        }
        catch (DiskException) when (!_disk.DirectoryExists(directory.Path))
        {
            // It was a replica's, and the directory of its topic has been renamed for deletion too.
        }

        // One file at a time, so that a directory takes no descriptors, and the files that hold one do not wait for all of it.
        void DeleteFile(string path)
        {
            Unlink(path, () => _disk.DeleteFile(path), directory.RequestedAt);
            FreeFiles();
        }
    }

    private void Fail(string what, Exception cause)
    {
        _hasFailed = true;
        _env.Fatal.Fail(what, cause);
    }

    /// <param name="File">The descriptor to close.</param>
    /// <param name="IsUnlinked">True if it was opened to remove a name, false for a segment's own.</param>
    /// <param name="RequestedAt">A timestamp.</param>
    private readonly record struct PendingFile(SegmentFile File, bool IsUnlinked, long RequestedAt);

    private sealed record PendingDirectory(string Path, Action? OnDeleted, long RequestedAt)
    {
        public bool HasLoggedFailure { get; set; }
    }
}
