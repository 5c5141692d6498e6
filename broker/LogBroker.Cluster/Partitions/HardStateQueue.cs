using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Group commit of hard states (R2): one synced batch of the state store for all replicas that asked since the one before, so that the
/// elections of hundreds of partitions share a sync. Each replica is told of its own states in the order in which it asked. What nodes know
/// of their disks (<see cref="KnownDisks"/>) goes the same way.
/// Failure policy: a failed write ends the process; nobody is told anything after it.
/// Ownership: requests may come from any thread. Turns run on a thread of its own, or without one on whoever calls <see cref="RunTurn"/>.
/// </summary>
internal sealed class HardStateQueue : IWorker, IDisposable
{
    private readonly LogEnvironment _env;
    private readonly Lock _gate = new();
    private readonly AutoResetEvent _wake = new(false);
    private readonly Thread? _thread;
    private readonly StateBatch _batch = new();
    private List<(PartitionReplica Replica, HardState State)> _wanting = [];
    private List<(PartitionReplica Replica, HardState State)> _serving = [];
    private List<(byte[]? Key, byte[] Value, Action Written)> _wantingValues = [];
    private List<(byte[]? Key, byte[] Value, Action Written)> _servingValues = [];
    private volatile bool _isStopping;
    private volatile bool _hasFailed;
    private long _written;
    private long _turns;

    public HardStateQueue(LogEnvironment env, bool withThread)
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

    /// <inheritdoc/>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return _wanting.Count + _serving.Count + _wantingValues.Count + _servingValues.Count > 0;
            }
        }
    }

    /// <inheritdoc/>
    public long StepsDone => Volatile.Read(ref _turns);

    /// <summary>Has a state written; the replica is told by <see cref="ReplicaInbox.HardStateWritten"/>.</summary>
    public void Request(PartitionReplica replica, HardState state)
    {
        lock (_gate)
        {
            _wanting.Add((replica, state));
        }

        if (_thread is not null)
        {
            _wake.Set();
        }
    }

    /// <summary>Has a value written; <paramref name="written"/> is called when it is durable, on the thread that wrote it.</summary>
    public void Request(byte[] key, byte[] value, Action written) => Add(key, value, written);

    /// <summary>As the other, for all that was written to the state store before the call.</summary>
    public void RequestSync(Action written) => Add(null, [], written);

    private void Add(byte[]? key, byte[] value, Action written)
    {
        lock (_gate)
        {
            _wantingValues.Add((key, value, written));
        }

        if (_thread is not null)
        {
            _wake.Set();
        }
    }

    /// <summary>Writes all that was asked for; how many states and values that were.</summary>
    public int RunTurn()
    {
        lock (_gate)
        {
            (_serving, _wanting) = (_wanting, _serving);
            (_servingValues, _wantingValues) = (_wantingValues, _servingValues);
        }

        int count = _serving.Count + _servingValues.Count;
        if (count == 0 || _hasFailed)
        {
            return 0;
        }

        _batch.Clear();
        foreach ((PartitionReplica replica, HardState state) in _serving)
        {
            HardStateStore.Put(_batch, replica.Id, state);
        }

        foreach ((byte[]? key, byte[] value, _) in _servingValues.Where(v => v.Key is not null))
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

        foreach ((PartitionReplica replica, HardState state) in _serving)
        {
            replica.Inbox.HardStateWritten(state);
        }

        foreach ((_, _, Action written) in _servingValues)
        {
            written();
        }

        Volatile.Write(ref _written, _written + _serving.Count);
        Volatile.Write(ref _turns, _turns + 1);
        _serving.Clear();
        _servingValues.Clear();
        return count;
    }

    /// <summary>Writes what was asked for, then ends the thread.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _wake.Set();
        _thread?.Join(); // the event stays: a replica on its way out may still ask, and is told nothing
    }

    private void Serve()
    {
        try
        {
            while (true)
            {
                _wake.WaitOne();
                bool isLast = _isStopping;
                while (RunTurn() > 0)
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
