using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Schedules polls of partitions. A poll does all of a replica's pending work. Thread-safe.</summary>
internal interface IPartitionScheduler
{
    /// <summary>Schedules a call of <see cref="ReplicaScheduler.Poll"/>, after those scheduled earlier.</summary>
    void Schedule(ReplicaScheduler replica);

    /// <summary>Polls on the caller's thread, if that is possible now; see <see cref="InlinePolls"/>.</summary>
    bool TryPollHere(ReplicaScheduler replica) => false;
}

/// <summary>
/// The thread for a share of the partitions, one per core. Polls scheduled replicas in order. An exception from a partition means a bug or
/// a failed disk and terminates the process.
/// </summary>
internal sealed class PartitionLoop : IPartitionScheduler, IWorker, IDisposable
{
    private readonly IFatalFailure _fatal;
    private readonly InlinePolls _inlinePolls;
    private readonly Thread _thread;
    private readonly Lock _lock = new();
    private readonly AutoResetEvent _wake = new(false);
    private List<ReplicaScheduler> _scheduled = [];
    private List<ReplicaScheduler> _polling = [];
    private volatile bool _isStopping;
    private long _polls;

    public PartitionLoop(int index, IFatalFailure fatal, InlinePolls inlinePolls)
    {
        _fatal = fatal;
        _inlinePolls = inlinePolls;
        _thread = new Thread(Run) { IsBackground = true, Name = $"partitions-{index}" };
        _thread.Start();
    }

    public bool HasWork
    {
        get
        {
            lock (_lock)
            {
                return _scheduled.Count + _polling.Count > 0;
            }
        }
    }

    public long StepsDone => Volatile.Read(ref _polls);

    public void Schedule(ReplicaScheduler replica)
    {
        if (!replica.TryMarkScheduled())
        {
            return;
        }

        bool isFirst;
        lock (_lock)
        {
            isFirst = _scheduled.Count == 0;
            _scheduled.Add(replica);
        }

        if (isFirst)
        {
            _wake.Set();
        }
    }

    public bool TryPollHere(ReplicaScheduler replica) => _inlinePolls.TryPoll(replica);

    /// <summary>Stops the thread without polling the replicas that are still scheduled.</summary>
    public void Dispose()
    {
        _isStopping = true;
        _wake.Set();
        _thread.Join();
    }

    private void Run()
    {
        try
        {
            while (true)
            {
                _wake.WaitOne();
                if (_isStopping)
                {
                    return;
                }

                lock (_lock)
                {
                    (_scheduled, _polling) = (_polling, _scheduled);
                }

                foreach (ReplicaScheduler replica in _polling)
                {
                    replica.ClearScheduled();
                    replica.Poll();
                    Volatile.Write(ref _polls, _polls + 1);
                }

                _polling.Clear();
            }
        }
        catch (Exception e)
        {
            _fatal.Fail($"{Thread.CurrentThread.Name} loop", e);
        }
    }
}
