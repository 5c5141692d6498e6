using System.Diagnostics;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>Schedules polls of partitions. A poll does all of a replica's pending work. Thread-safe.</summary>
public interface IPartitionScheduler
{
    /// <summary>Schedules a call of <see cref="ReplicaScheduler.PollScheduled"/>, after those scheduled earlier.</summary>
    void Schedule(ReplicaScheduler replica);

    /// <summary>See <see cref="ReplicaScheduler.PostMaintenance"/>.</summary>
    void PostMaintenance(ReplicaScheduler replica, Action action) => replica.Post(action);

    /// <summary>Called before a replica is scheduled with a large append.</summary>
    void StartBulkLoop()
    {
    }
}

/// <summary>
/// A thread that polls scheduled replicas in order. An exception from a partition means a bug or a failed disk and terminates the process.
/// </summary>
internal sealed class PartitionLoop : IWorker, IWakeable, IDisposable
{
    /// <summary>The wake-ups of a long round of polls are delivered after this time.</summary>
    private static readonly TimeSpan WakeupDelayMax = TimeSpan.FromMilliseconds(1);

    private readonly IFatalFailure _fatal;
    private readonly InlinePolls? _inlinePolls;
    private readonly Thread _thread;
    private readonly Lock _lock = new();
    private readonly WakeSignal _wake = new();
    private List<ReplicaScheduler> _scheduled = [];
    private List<ReplicaScheduler> _polling = [];
    private bool _isStarted;
    private volatile bool _isStopping;
    private long _polls;

    /// <param name="name">The thread's name.</param>
    /// <param name="fatal">Ends the process.</param>
    /// <param name="inlinePolls">Null for a loop of bulk appends, which leaves no poll to others.</param>
    public PartitionLoop(string name, IFatalFailure fatal, InlinePolls? inlinePolls)
    {
        _fatal = fatal;
        _inlinePolls = inlinePolls;
        _thread = new Thread(Run) { IsBackground = true, Name = name };
    }

    public bool MayBlock => true;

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

    /// <summary>
    /// Starts the thread, once. <see cref="Schedule"/> cannot, because the cleaner calls it, whose low priority would be inherited.
    /// </summary>
    public void Start()
    {
        lock (_lock)
        {
            if (!_isStarted && !_isStopping)
            {
                _thread.UnsafeStart();
                _isStarted = true;
            }
        }
    }

    public void Schedule(ReplicaScheduler replica)
    {
        if (replica.TryMarkScheduled())
        {
            Enqueue(replica);
        }
        else if (!_wake.IsSleeping)
        {
            return; // otherwise the thread that scheduled it may still be deferring its wake-up
        }

        if (_inlinePolls is null)
        {
            _wake.Set();
        }
        else
        {
            Wakeups.Wake(this);
        }
    }

    /// <summary>Wakes the thread, unless the caller can poll the only scheduled replica itself.</summary>
    public void Wake(bool mayRunInline)
    {
        if (mayRunInline && TakeLoneReplica() is { } replica)
        {
            if (_inlinePolls!.TryPoll(replica))
            {
                return;
            }

            Enqueue(replica);
        }

        _wake.Set();
    }

    /// <summary>Stops the thread without polling the replicas that are still scheduled.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isStopping = true;
        }

        if (_isStarted)
        {
            _wake.Set();
            _thread.Join();
        }
    }

    private void Enqueue(ReplicaScheduler replica)
    {
        lock (_lock)
        {
            _scheduled.Add(replica);
        }
    }

    /// <summary>Posted actions stay on the loop, because they may take long.</summary>
    private ReplicaScheduler? TakeLoneReplica()
    {
        lock (_lock)
        {
            if (!_wake.IsSleeping || _scheduled is not [{ HasPosted: false, IsBulk: false } replica])
            {
                return null;
            }

            _scheduled.Clear();
            return replica;
        }
    }

    private void Run()
    {
        try
        {
            while (true)
            {
                _wake.Wait();
                if (_isStopping)
                {
                    return;
                }

                PollScheduled();
            }
        }
        catch (Exception e)
        {
            _fatal.Fail($"{Thread.CurrentThread.Name} loop", e);
        }
    }

    private void PollScheduled()
    {
        lock (_lock)
        {
            (_scheduled, _polling) = (_polling, _scheduled);
        }

        long deliveredAt = Stopwatch.GetTimestamp();
        foreach (ReplicaScheduler replica in _polling)
        {
            if (_inlinePolls is not null)
            {
                Wakeups.Defer();
            }

            replica.PollScheduled();
            Volatile.Write(ref _polls, _polls + 1);
            if (Stopwatch.GetElapsedTime(deliveredAt) > WakeupDelayMax)
            {
                Wakeups.Deliver(mayBlock: false);
                deliveredAt = Stopwatch.GetTimestamp();
            }
        }

        Wakeups.Deliver(mayBlock: false);
        _polling.Clear();
    }
}
