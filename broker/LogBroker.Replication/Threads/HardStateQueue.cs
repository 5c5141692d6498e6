using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Group commit of hard states (R2): one synced state store batch covers all requests since the previous one, so the elections of hundreds
/// of partitions share an fsync. Each replica is notified of its states in request order. <see cref="KnownDisks"/> is written the same way.
/// Failure policy: a failed write terminates the process, and no notification follows it.
/// Ownership: requests may come from any thread. Commits run on a dedicated thread or, without one, in <see cref="RunCommit"/>'s caller.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
public sealed class HardStateQueue : IWorker, IDisposable
{
    private readonly LogEnvironment _env;
    private readonly Lock _gate = new();
    private readonly AutoResetEvent _wake = new(false);
    private readonly Thread? _thread;
    private readonly StateBatch _batch = new();
    private List<(IHardStateListener Replica, HardState State)> _queued = [];
    private List<(IHardStateListener Replica, HardState State)> _writing = [];
    private List<(byte[]? Key, byte[] Value, Action Written)> _queuedValues = [];
    private List<(byte[]? Key, byte[] Value, Action Written)> _writingValues = [];
    private volatile bool _isStopping;
    private volatile bool _hasFailed;
    private long _written;
    private long _commits;

    internal HardStateQueue(LogEnvironment env, bool withThread)
    {
        _env = env;
        if (withThread)
        {
            _thread = new Thread(Serve) { IsBackground = true, Name = "hard-state" };
            _thread.Start();
        }
    }

    /// <summary>Hard states written so far.</summary>
    public long Written => Volatile.Read(ref _written);

    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return _queued.Count + _writing.Count + _queuedValues.Count + _writingValues.Count > 0;
            }
        }
    }

    public long StepsDone => Volatile.Read(ref _commits);

    /// <summary>Queues a hard state for writing; the replica is notified once it is durable.</summary>
    internal void Request(IHardStateListener replica, HardState state)
    {
        lock (_gate)
        {
            _queued.Add((replica, state));
        }

        if (_thread is not null)
        {
            _wake.Set();
        }
    }

    /// <summary>Queues a value for writing; <paramref name="written"/> is called on the writing thread once it is durable.</summary>
    internal void Request(byte[] key, byte[] value, Action written) => Add(key, value, written);

    /// <summary>Calls back once everything written to the state store before this call is durable.</summary>
    internal void RequestSync(Action written) => Add(null, [], written);

    /// <summary>Calls back once no hard state of a replica waits to be written: usually at once.</summary>
    internal void AfterWritten(IHardStateListener replica, Action written)
    {
        bool isWaiting;
        lock (_gate)
        {
            isWaiting = _queued.Exists(queued => queued.Replica == replica) || _writing.Exists(queued => queued.Replica == replica);
        }

        if (isWaiting)
        {
            RequestSync(written);
        }
        else
        {
            written();
        }
    }

    private void Add(byte[]? key, byte[] value, Action written)
    {
        lock (_gate)
        {
            _queuedValues.Add((key, value, written));
        }

        if (_thread is not null)
        {
            _wake.Set();
        }
    }

    /// <summary>Writes all queued states and values, and returns their number.</summary>
    internal int RunCommit()
    {
        lock (_gate)
        {
            (_writing, _queued) = (_queued, _writing);
            (_writingValues, _queuedValues) = (_queuedValues, _writingValues);
        }

        int count = _writing.Count + _writingValues.Count;
        if (count == 0 || _hasFailed)
        {
            return 0;
        }

        _batch.Clear();
        foreach ((IHardStateListener replica, HardState state) in _writing)
        {
            HardStateStore.Put(_batch, replica.Partition, state);
        }

        foreach ((byte[]? key, byte[] value, _) in _writingValues.Where(v => v.Key is not null))
        {
            _batch.Put(key!, value);
        }

        try
        {
            _env.State.Write(_batch, sync: true);
        }
        catch (DiskException e)
        {
            _hasFailed = true;
            _env.Fatal.Fail("hard state of partitions", e);
            throw;
        }

        foreach ((IHardStateListener replica, HardState state) in _writing)
        {
            replica.HardStateWritten(state);
        }

        foreach ((_, _, Action written) in _writingValues)
        {
            written();
        }

        Volatile.Write(ref _written, _written + _writing.Count);
        Volatile.Write(ref _commits, _commits + 1);
        lock (_gate)
        {
            _writing.Clear();
            _writingValues.Clear();
        }

        return count;
    }

    /// <summary>Writes what is queued, then stops the thread.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _wake.Set();
        _thread?.Join(); // keep the event: a stopping replica may still queue a request, which is never completed
    }

    private void Serve()
    {
        try
        {
            while (true)
            {
                _wake.WaitOne();
                bool isLast = _isStopping;
                while (RunCommit() > 0)
                {
                }

                if (isLast)
                {
                    return;
                }
            }
        }
        catch (Exception e)
        {
            _hasFailed = true;
            _env.Fatal.Fail("hard state thread", e);
        }
    }
}

/// <summary>A replica, as <see cref="HardStateQueue"/> knows it.</summary>
internal interface IHardStateListener
{
    PartitionId Partition { get; }

    /// <summary>Reports that a hard state is durable. Called on the thread that wrote it.</summary>
    void HardStateWritten(HardState state);
}
