namespace LogBroker.Storage;

/// <summary>
/// Runs group commits. Each one makes every log durable that requested a flush since the previous one, through the journal or by syncing
/// its files. It then stores their checkpoints and notifies their listeners. Requests that arrive meanwhile form the next one. A disk runs
/// one at a time.
/// </summary>
/// <remarks>
/// Any thread may call <see cref="Request"/>. Group commits run on the queue's thread or, without one (simulation), on the caller of
/// <see cref="RunFlush"/>, which then also does a step of the journal's background work. Failure policy: a failed sync or state write ends
/// the process and is never retried. No listener is notified of that group commit or a later one.
/// </remarks>
public sealed class FlushQueue : IWorker, IDisposable
{
    /// <summary>Longest time between two synced checkpoints while logs are being flushed.</summary>
    private static readonly TimeSpan CheckpointSyncInterval = TimeSpan.FromSeconds(10);

    /// <summary>Additional threads that sync the files of one group commit.</summary>
    private const int SyncThreads = 3;

    /// <summary>Delay before retrying a log that hit a system limit.</summary>
    private const int BusyPauseMs = 10;

    private readonly LogEnvironment _env;
    private readonly Lock _gate = new();
    private readonly AutoResetEvent _wake = new(false);
    private readonly ManualResetEvent _pause = new(false);
    private readonly Thread? _thread;
    private readonly FsyncPool _pool;
    private readonly JournalFlush? _journalFlush;
    private readonly JournalThread? _journalThread;
    private readonly DeferredCheckpoints _deferred;

    // Guarded by _gate.
    private List<PartitionLog> _requested = [];
    private bool _stopping;

    // State of the current group commit.
    private readonly List<PartitionLog> _group = [];
    private readonly List<int> _direct = []; // the logs of the group that the journal does not take
    private readonly List<int> _toCheckpoint = [];
    private readonly Action<int> _syncOne;
    private readonly Action<bool> _storeCheckpoints;
    private FlushMark?[] _marks = [];
    private readonly StateBatch _checkpoints = new();
    private List<PartitionLog> _flushing = [];
    private long _checkpointSyncedAt;
    private volatile bool _failed;
    private long _flushes;
    private long _syncs;

    /// <summary>The number of group commits that synced something.</summary>
    public long FlushCount => Volatile.Read(ref _flushes);

    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return _requested.Count + _flushing.Count > 0;
            }
        }
    }

    public long StepsDone => FlushCount + Volatile.Read(ref _syncs);

    /// <summary>Creates a disk's queue. With a thread, it starts immediately.</summary>
    public FlushQueue(LogEnvironment env, bool withThread)
    {
        _env = env;
        _checkpointSyncedAt = env.Time.GetTimestamp();
        _syncOne = SyncOne;
        _storeCheckpoints = StoreCheckpoints;
        _deferred = new DeferredCheckpoints(env, env.Journal?.RecoveryCheckpointDelay ?? TimeSpan.Zero);
        _pool = new FsyncPool(withThread ? SyncThreads : 0);
        if (env.Journal is { } journal)
        {
            _journalFlush = new JournalFlush(journal, env.Files.CountMax);
            _journalThread = withThread ? new JournalThread(journal, env.Fatal) : null;
        }

        if (withThread)
        {
            _thread = new Thread(Serve) { IsBackground = true, Name = "flush" };
            _thread.Start();
        }
    }

    /// <summary>
    /// Requests a flush of everything appended to a log so far. Its listener is notified when that is durable. Any thread.
    /// </summary>
    public void Request(PartitionLog log)
    {
        if (!log.Flush.TryRequest())
        {
            return;
        }

        lock (_gate)
        {
            _requested.Add(log);
        }

        if (_thread is not null)
        {
            _wake.Set();
        }
    }

    /// <summary>Runs one group commit and returns the number of logs synced. If the queue has a thread, only that may call it.</summary>
    public int RunFlush()
    {
        if (_failed)
        {
            return 0;
        }

        lock (_gate)
        {
            (_flushing, _requested) = (_requested, _flushing);
        }

        if (_flushing.Count == 0)
        {
            return 0;
        }

        long started = _env.Time.GetTimestamp();
        try
        {
            SyncAll();
            if (_thread is null)
            {
                StoreDeferredCheckpoints();
                _ = _env.Journal?.Maintain();
            }
        }
        catch (DiskException e)
        {
            _failed = true;
            _env.Fatal.Fail("sync", e);
            throw;
        }
        finally
        {
            _flushing.Clear();
        }

        Volatile.Write(ref _flushes, _flushes + 1);
        _env.Metrics.GroupCommitSeconds.Record(_env.Time.GetElapsedTime(started).TotalSeconds);
        int flushedCount = 0;
        for (int i = 0; i < _group.Count; i++)
        {
            if (_marks[i] is { } mark)
            {
                _group[i].FlushListener?.Flushed(_group[i], mark);
                flushedCount++;
            }
            else
            {
                Request(_group[i]);
            }
        }

        bool mustWait = flushedCount < _group.Count && _thread is not null;
        _group.Clear();
        if (mustWait)
        {
            _ = _pause.WaitOne(BusyPauseMs);
        }

        return flushedCount;
    }

    /// <summary>Serves pending requests, then ends the threads.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _stopping = true;
        }

        if (_thread is not null)
        {
            _wake.Set();
            _thread.Join();
        }

        _journalThread?.Dispose();
        _pool.Dispose();
        _wake.Dispose();
        _pause.Dispose();
    }

    /// <summary>
    /// Syncs the logs and stores their checkpoints. Each log's flush lock is held from the sync to the end of the state write; otherwise
    /// the lower checkpoint of a truncation in between would be overwritten.
    /// </summary>
    private void SyncAll()
    {
        bool rolled = false;
        _group.Clear();
        _checkpoints.Clear();
        try
        {
            foreach (PartitionLog log in _flushing)
            {
                if (log.Flush.TryEnter())
                {
                    _group.Add(log);
                }
            }

            if (_marks.Length < _group.Count)
            {
                _marks = new FlushMark?[_group.Count * 2];
            }

            Array.Clear(_marks, 0, _group.Count);
            _journalFlush?.Run(_group, _marks);
            FindLogsToSync();
            SyncDirectly();
            foreach (int i in _toCheckpoint)
            {
                if (_marks[i] is { } mark)
                {
                    rolled |= _group[i].Checkpoint.Add(_checkpoints, mark);
                }
            }

            StoreCheckpoints(rolled);
        }
        finally
        {
            foreach (PartitionLog log in _group)
            {
                log.Flush.Exit();
            }
        }
    }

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

    /// <summary>Syncs one log. At a system limit, such as open files, the log gets no flush mark and is retried later.</summary>
    private void SyncOne(int number)
    {
        int at = _direct[number];
        try
        {
            _marks[at] = _group[at].Flush.SyncFiles();
            Interlocked.Increment(ref _syncs);
        }
        catch (DiskBusyException)
        {
            _marks[at] = null;
        }
    }

    private void StoreDeferredCheckpoints()
    {
        _checkpoints.Clear();
        _deferred.StoreDue(_checkpoints, _storeCheckpoints);
    }

    private void StoreCheckpoints(bool rolled)
    {
        if (_checkpoints.Count == 0)
        {
            return;
        }

        bool sync = rolled || _env.Time.GetElapsedTime(_checkpointSyncedAt) >= CheckpointSyncInterval;
        _env.State.Write(_checkpoints, sync);
        if (sync)
        {
            _checkpointSyncedAt = _env.Time.GetTimestamp();
        }
    }

    private void Serve()
    {
        while (true)
        {
            _ = _wake.WaitOne((int)Math.Ceiling(_deferred.TimeLeft.TotalMilliseconds));
            bool stopping;
            lock (_gate)
            {
                stopping = _stopping;
            }

            try
            {
                do
                {
                    StoreDeferredCheckpoints();
                }
                while (RunFlush() > 0);
            }
            catch (Exception e)
            {
                _failed = true;
                _env.Fatal.Fail("flush thread", e);
                return;
            }

            if (stopping)
            {
                return;
            }
        }
    }
}
