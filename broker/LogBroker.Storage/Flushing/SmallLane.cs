namespace LogBroker.Storage;

/// <summary>
/// Runs group commits for the logs that have few new bytes. Each one makes its logs durable, through the journal or by syncing their
/// files, stores their checkpoints, and notifies their listeners. Requests that arrive meanwhile form the next one. A log that would delay
/// the others is passed to the <see cref="BulkLane"/>.
/// </summary>
/// <remarks>Any thread may add a log. One thread runs the group commits.</remarks>
public sealed class SmallLane : IWorker, IDisposable
{
    /// <summary>Additional threads that sync the files of one group commit.</summary>
    private const int SyncThreads = 3;

    /// <summary>New files go to the bulk lane until it has this many logs. Thousands are synced several times faster in a group.</summary>
    private const int BulkLogsMax = 256;

    private readonly LogEnvironment _env;
    private readonly FlushQueue _queue;
    private readonly CheckpointWriter _checkpointWriter;
    private readonly Lock _gate = new();
    private readonly WakeSignal _wake = new();
    private readonly Thread? _thread;
    private readonly FsyncPool _pool;
    private readonly JournalFlush? _journalFlush;
    private readonly DeferredCheckpoints _deferred;
    private readonly Action<int> _syncOne;

    // Guarded by _gate.
    private readonly List<PartitionLog> _requested = [];

    // State of the current group commit.
    private readonly List<PartitionLog> _taken = [];
    private readonly List<PartitionLog> _group = []; // the taken logs whose flush gates are held
    private readonly List<int> _direct = []; // the logs of the group that the journal does not take
    private readonly List<int> _toCheckpoint = [];
    private readonly StateBatch _checkpoints = new();
    private FlushMark?[] _marks = [];

    private volatile bool _isStopping;
    private long _groupCommits;
    private long _syncs;

    internal SmallLane(LogEnvironment env, FlushQueue queue, CheckpointWriter checkpoints, bool withThread)
    {
        _env = env;
        _queue = queue;
        _checkpointWriter = checkpoints;
        _syncOne = SyncOne;
        _deferred = new DeferredCheckpoints(env, checkpoints, env.Journal?.RecoveryCheckpointDelay ?? TimeSpan.Zero);
        _pool = new FsyncPool(withThread ? SyncThreads : 0);
        if (env.Journal is { } journal)
        {
            _journalFlush = new JournalFlush(journal, env.Files.CountMax);
        }

        if (withThread)
        {
            _thread = new Thread(Serve) { IsBackground = true, Name = "flush" };
            _thread.Start();
        }
    }

    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return _requested.Count + _taken.Count > 0;
            }
        }
    }

    public long StepsDone => GroupCommits + Volatile.Read(ref _syncs);

    internal int WaitingLogs
    {
        get
        {
            lock (_gate)
            {
                return _requested.Count;
            }
        }
    }

    internal long GroupCommits => Volatile.Read(ref _groupCommits);

    /// <summary>
    /// Runs one group commit, and returns the number of logs that became durable. If the lane has a thread, only that may call it.
    /// Otherwise it also does a step of the journal's background work.
    /// </summary>
    public int RunGroupCommit()
    {
        if (_queue.HasFailed || !TryTakeRequested())
        {
            return 0;
        }

        long started = _env.Time.GetTimestamp();
        try
        {
            SyncAll(started);
            if (_thread is null)
            {
                _deferred.StoreDue();
                _ = _env.Journal?.Maintain(_env.Pacer);
            }
        }
        catch (DiskException e)
        {
            _queue.Fail("sync", e);
            throw;
        }
        finally
        {
            _taken.Clear();
        }

        Volatile.Write(ref _groupCommits, _groupCommits + 1);
        if (_group.Count > 0)
        {
            _env.Metrics.GroupCommitSeconds.Record(_env.Time.GetElapsedTime(started).TotalSeconds);
            _env.Metrics.SmallLaneSeconds.Record(_env.Time.GetElapsedTime(_group[0].Flush.Request.QueuedAt).TotalSeconds);
        }

        return CompleteGroup();
    }

    /// <summary>Serves pending requests, then ends the threads.</summary>
    public void Dispose()
    {
        _isStopping = true;
        if (_thread is not null)
        {
            _wake.Set();
            _thread.Join();
        }

        _pool.Dispose();
    }

    internal void Add(PartitionLog log)
    {
        lock (_gate)
        {
            _requested.Add(log);
        }

        Wakeups.Wake(_wake);
    }

    /// <summary>
    /// Takes the next group. Many small flushes together are bulk too, so a group has about one window of the pacer, oldest first. Tiny
    /// flushes are always taken, and so never wait for more than that.
    /// </summary>
    private bool TryTakeRequested()
    {
        lock (_gate)
        {
            long bytesLeft = _env.Pacer.WindowBytes;
            int kept = 0;
            for (int i = 0; i < _requested.Count; i++)
            {
                PartitionLog log = _requested[i];
                long bytes = log.Flush.UnflushedBytes;
                if (bytes <= LogEnvironment.TinyAppendBytesMax || bytes > _env.SmallFlushBytesMax)
                {
                    _taken.Add(log); // one that has grown large only passes through
                }
                else if (bytesLeft > 0)
                {
                    bytesLeft -= bytes;
                    _taken.Add(log);
                }
                else
                {
                    _requested[kept++] = log;
                }
            }

            _requested.RemoveRange(kept, _requested.Count - kept);
            return _taken.Count > 0;
        }
    }

    private void SyncAll(long started)
    {
        try
        {
            EnterGroup();
            bool isJournaled = _journalFlush?.TryCommit(_group, _marks) == true;
            if (isJournaled && _group.Exists(HasOnlySmallFlushes))
            {
                _env.Pacer.OnSmallCommit(started);
            }

            PassOnSlowSyncs();
            FindLogsToSync();
            SyncDirectly();
            StoreCheckpoints();
        }
        finally
        {
            foreach (PartitionLog log in _group)
            {
                log.Flush.Exit();
            }
        }
    }

    /// <summary>Takes the flush gates. Only the bulk lane waits for a gate, which a truncation or a compaction may hold for long.</summary>
    private void EnterGroup()
    {
        foreach (PartitionLog log in _taken)
        {
            if (!log.Flush.TryEnter())
            {
                if (_queue.Bulk.TryAdd(log))
                {
                    continue;
                }

                log.Flush.Enter();
            }

            if (log.Flush.IsOpen)
            {
                _group.Add(log);
            }
            else
            {
                log.Flush.Exit();
            }
        }

        if (_marks.Length < _group.Count)
        {
            _marks = new FlushMark?[_group.Count * 2];
        }

        Array.Clear(_marks, 0, _group.Count);
    }

    private void PassOnSlowSyncs()
    {
        int kept = 0;
        for (int i = 0; i < _group.Count; i++)
        {
            PartitionLog log = _group[i];
            if (_marks[i] is null && ShouldPassOn(log.Flush) && _queue.Bulk.TryAdd(log))
            {
                log.Flush.Exit();
                continue;
            }

            _group[kept] = log;
            _marks[kept] = _marks[i];
            kept++;
        }

        _group.RemoveRange(kept, _group.Count - kept);
    }

    private bool ShouldPassOn(LogFlush flush) => flush.NeedsLargeSync || (flush.HasNewFile && _queue.Bulk.LogCount < BulkLogsMax);

    /// <summary>Logs without a flush mark are synced directly. The checkpoints of most others can wait.</summary>
    private void FindLogsToSync()
    {
        _direct.Clear();
        _toCheckpoint.Clear();
        for (int i = 0; i < _group.Count; i++)
        {
            if (_marks[i] is null)
            {
                _direct.Add(i);
            }

            if (_marks[i] is null || !_deferred.TryDefer(_group[i]))
            {
                _toCheckpoint.Add(i);
            }
        }
    }

    private void SyncDirectly()
    {
        if (_direct.Count > 2 * (SyncThreads + 1))
        {
            // The disk then writes all files at once, and the first syncs commit the metadata of the others too.
            foreach (int i in _direct)
            {
                _group[i].Flush.StartWriteBack();
            }
        }

        _pool.Run(_direct.Count, _syncOne);
    }

    private void SyncOne(int number)
    {
        int at = _direct[number];
        LogFlush flush = _group[at].Flush;
        bool reachesDisk = flush.DirtyBytes > 0;
        long started = _env.Time.GetTimestamp();
        _marks[at] = flush.TrySyncFiles();
        Interlocked.Increment(ref _syncs);
        if (reachesDisk && HasOnlySmallFlushes(_group[at]))
        {
            _env.Pacer.OnSmallCommit(started);
        }
    }

    /// <summary>A bulk load has some small flushes too. If the pacer protected those, the load would only slow itself.</summary>
    private static bool HasOnlySmallFlushes(PartitionLog log) => !log.Flush.IsUnderBulkLoad;

    private void StoreCheckpoints()
    {
        bool hasChanged = false;
        foreach (int i in _toCheckpoint)
        {
            if (_marks[i] is { } mark)
            {
                hasChanged |= _group[i].Checkpoint.Add(_checkpoints, mark);
            }
        }

        _checkpointWriter.Write(_checkpoints, hasChanged);
    }

    private int CompleteGroup()
    {
        int durable = 0;
        for (int i = 0; i < _group.Count; i++)
        {
            _queue.Complete(_group[i], _marks[i]);
            if (_marks[i] is not null)
            {
                durable++;
            }
        }

        if (durable < _group.Count && _thread is not null)
        {
            Wakeups.Deliver(mayBlock: false); // the durable logs must not wait for the pause
            Thread.Sleep(FlushQueue.BusyPauseMs);
        }

        _group.Clear();
        return durable;
    }

    private void Serve()
    {
        try
        {
            while (!_queue.HasFailed)
            {
                bool isStopping = _isStopping;
                _deferred.StoreDue();
                Wakeups.Defer();
                int durable = RunGroupCommit();
                Wakeups.Deliver(mayBlock: !HasWork);
                if (isStopping && durable == 0)
                {
                    return;
                }

                if (!isStopping && !HasWork)
                {
                    _wake.Wait((int)Math.Ceiling(_deferred.TimeLeft.TotalMilliseconds));
                }
            }
        }
        catch (Exception e)
        {
            _queue.Fail("flush thread", e);
        }
    }
}
