namespace LogBroker.Storage;

/// <summary>
/// Flushes the logs that have much to write. They take turns, each writing one piece with the permission of the <see cref="DiskPacer"/>.
/// When little of a log is left, it is synced and its listener is notified, whatever the others are doing. Thread-safe.
/// </summary>
public sealed class BulkLane : IWorker, IDisposable
{
    /// <summary>Enough for some to keep the disk busy while the others wait for a commit of the file system, which they share.</summary>
    internal const int ThreadCount = 8;

    /// <summary>A log that grows as fast as it is written is synced after this many windows of further bytes.</summary>
    private const int FurtherWindowsMax = 128;

    private readonly LogEnvironment _env;
    private readonly FlushQueue _queue;
    private readonly CheckpointWriter _checkpoints;
    private readonly LaneThread[] _threads;
    private readonly object _gate = new();

    // Guarded by _gate. Logs that need only one piece get every second turn, however many others wait.
    private readonly Queue<BulkFlush> _short = new();
    private readonly Queue<BulkFlush> _long = new();
    private bool _wasLongOvertaken;
    private bool _isStopping;
    private int _threadsStarted;

    private int _logs; // waiting or being written
    private long _steps;

    internal BulkLane(LogEnvironment env, FlushQueue queue, CheckpointWriter checkpoints, bool withThreads)
    {
        _env = env;
        _queue = queue;
        _checkpoints = checkpoints;
        _threads = [.. Enumerable.Range(1, withThreads ? ThreadCount : 0).Select(number => new LaneThread(this, number))];
    }

    public bool HasWork => LogCount > 0;

    public long StepsDone => Volatile.Read(ref _steps);

    /// <summary>Each thread is a worker too, because one file may hang while the others make progress.</summary>
    internal IReadOnlyList<IWorker> Threads => _threads;

    internal int LogCount => Volatile.Read(ref _logs);

    /// <summary>Without threads: gives the next log its turn. False if none waits.</summary>
    public bool RunStep()
    {
        if (!TryTake(waits: false, out BulkFlush flush))
        {
            return false;
        }

        _ = Run(flush, new StateBatch());
        return true;
    }

    /// <summary>Finishes the logs that the threads have, and refuses further ones.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isStopping = true;
            Monitor.PulseAll(_gate);
        }

        foreach (LaneThread thread in _threads.AsSpan(0, _threadsStarted))
        {
            thread.Join();
        }
    }

    /// <summary>Takes over a log. False after disposal.</summary>
    internal bool TryAdd(PartitionLog log)
    {
        var flush = new BulkFlush(log, log.Flush.DirtyBytes);
        lock (_gate)
        {
            if (_isStopping)
            {
                return false;
            }

            (flush.BytesLeft <= _env.Pacer.PieceBytes ? _short : _long).Enqueue(flush);
            int logs = Interlocked.Increment(ref _logs);
            if (_threadsStarted < Math.Min(logs, _threads.Length))
            {
                _threads[_threadsStarted++].Start();
            }

            Monitor.Pulse(_gate);
            return true;
        }
    }

    /// <summary>Without threads: tries to flush each log that waits now, and returns how many became durable.</summary>
    internal int RunAll()
    {
        int durable = 0;
        int left = _logs;
        while (left > 0 && TryTake(waits: false, out BulkFlush flush))
        {
            TurnOutcome outcome = Run(flush, new StateBatch());
            if (outcome != TurnOutcome.Unfinished)
            {
                left--;
            }

            if (outcome == TurnOutcome.Durable)
            {
                durable++;
            }
        }

        return durable;
    }

    private bool TryTake(bool waits, out BulkFlush flush)
    {
        lock (_gate)
        {
            while (waits && !_isStopping && _short.Count + _long.Count == 0)
            {
                Monitor.Wait(_gate);
            }

            bool takesShort = _short.Count > 0 && !_wasLongOvertaken;
            _wasLongOvertaken = takesShort && _long.Count > 0;
            return (takesShort ? _short : _long).TryDequeue(out flush) && !_queue.HasFailed;
        }
    }

    private TurnOutcome Run(BulkFlush flush, StateBatch checkpoint)
    {
        try
        {
            long bytesLeft = flush.BytesLeft;
            if (flush.Log.Flush.DirtyBytes > _env.Pacer.UnpacedBytesMax)
            {
                bytesLeft -= flush.Log.Flush.WriteBackPiece();
            }

            if (IsReadyToSync(flush.Log, bytesLeft))
            {
                return Sync(flush.Log, checkpoint);
            }

            lock (_gate)
            {
                _long.Enqueue(flush with { BytesLeft = bytesLeft });
            }

            return TurnOutcome.Unfinished;
        }
        catch (DiskException e)
        {
            _queue.Fail("sync", e);
            throw;
        }
        finally
        {
            Interlocked.Increment(ref _steps);
        }
    }

    /// <summary>A sync writes all that is left at once, also what was appended after the request. So that is written first.</summary>
    private bool IsReadyToSync(PartitionLog log, long bytesLeft)
    {
        long unpacedBytesMax = bytesLeft > 0 ? _env.Pacer.UnpacedBytesMax : _env.Pacer.PieceBytes;
        return log.IsClosed
            || log.Flush.DirtyBytes <= unpacedBytesMax
            || -bytesLeft > (long)FurtherWindowsMax * _env.Pacer.WindowBytes;
    }

    private TurnOutcome Sync(PartitionLog log, StateBatch checkpoint)
    {
        log.Flush.WriteBackIndexes();
        long started = _env.Time.GetTimestamp();
        FlushMark? mark = null;
        log.Flush.Enter();
        bool isOpen = log.Flush.IsOpen;
        try
        {
            if (isOpen && log.Flush.TrySyncFiles() is { } synced)
            {
                _checkpoints.Write(checkpoint, log.Checkpoint.Add(checkpoint, synced));
                mark = synced;
            }
        }
        finally
        {
            log.Flush.Exit();
        }

        Interlocked.Decrement(ref _logs);
        if (!isOpen)
        {
            return TurnOutcome.Closed;
        }

        _env.Metrics.GroupCommitSeconds.Record(_env.Time.GetElapsedTime(started).TotalSeconds);
        _env.Metrics.BulkLaneSeconds.Record(_env.Time.GetElapsedTime(log.Flush.Request.QueuedAt).TotalSeconds);
        _queue.Complete(log, mark);
        return mark is null ? TurnOutcome.AtSystemLimit : TurnOutcome.Durable;
    }

    private enum TurnOutcome
    {
        Unfinished,
        Durable,
        Closed,
        AtSystemLimit,
    }

    /// <param name="Log">The log.</param>
    /// <param name="BytesLeft">How many of the bytes that it had when it entered the lane are unwritten; negative after those.</param>
    private readonly record struct BulkFlush(PartitionLog Log, long BytesLeft);

    private sealed class LaneThread(BulkLane lane, int number) : IWorker
    {
        private Thread? _thread;

        /// <summary>Incremented when a turn starts and when it ends.</summary>
        private long _steps;

        public bool HasWork => long.IsOddInteger(StepsDone);

        public long StepsDone => Volatile.Read(ref _steps);

        public void Start()
        {
            _thread = new Thread(Serve) { IsBackground = true, Name = $"bulk-{number}" };
            _thread.UnsafeStart();
        }

        public void Join() => _thread!.Join();

        private void Serve()
        {
            var checkpoint = new StateBatch();
            try
            {
                while (lane.TryTake(waits: true, out BulkFlush flush))
                {
                    Interlocked.Increment(ref _steps);
                    TurnOutcome outcome = lane.Run(flush, checkpoint);
                    Interlocked.Increment(ref _steps);
                    if (outcome == TurnOutcome.AtSystemLimit)
                    {
                        Thread.Sleep(FlushQueue.BusyPauseMs);
                    }
                }
            }
            catch (Exception e)
            {
                lane._queue.Fail("bulk lane", e);
            }
        }
    }
}
