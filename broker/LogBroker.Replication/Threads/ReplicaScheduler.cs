namespace LogBroker.Replication;

/// <summary>
/// Schedules the work of one replica. Any thread with work schedules it, and the partition's loop polls it; posted actions run in the next
/// poll. One thread polls at a time, and only <see cref="PollWith"/> waits: a poll that finds another in progress is skipped, and is
/// scheduled again when that one ends.
/// After <see cref="Close"/> the loop may be gone, so a thread that submits work polls the replica itself. Thread-safe.
/// </summary>
/// <param name="scheduler">The partition's loop.</param>
/// <param name="work">Does all pending work, <see cref="RunPosted"/> included.</param>
public sealed class ReplicaScheduler(IPartitionScheduler scheduler, Action work)
{
    private readonly LockedQueue<Action> _posted = new();
    private readonly object _gate = new();

    // Guarded by _gate.
    private Action? _afterPoll;
    private bool _isScheduled;
    private bool _isPolling;
    private bool _wasPollSkipped;
    private bool _isMaintenanceWaiting;
    private bool _isClosed;
    private bool _hasFailed;

    /// <summary>True if many bytes were waiting when the last ones arrived.</summary>
    internal bool IsBulk { get; private set; }

    internal bool HasPosted => _posted.Count > 0;

    private bool IsClosed
    {
        get
        {
            lock (_gate)
            {
                return _isClosed;
            }
        }
    }

    /// <summary>Reports the bytes that wait to be appended, before their poll is scheduled.</summary>
    internal void OnBytesWaiting(long bytes)
    {
        bool isBulk = bytes > ClusterSettings.SmallEntriesBytesMax;
        if (isBulk)
        {
            scheduler.StartBulkLoop();
        }

        IsBulk = isBulk;
    }

    internal void Schedule() => scheduler.Schedule(this);

    /// <summary>Schedules a poll for submitted work, which is completed even if the loop is gone.</summary>
    internal void ScheduleSubmitted()
    {
        Schedule();
        if (IsClosed)
        {
            Poll();
        }
    }

    /// <summary>Runs an action in the next poll.</summary>
    internal void Post(Action action)
    {
        _posted.Enqueue(action);
        ScheduleSubmitted();
    }

    /// <summary>
    /// Runs an action in a poll that may wait for the disk without delaying other replicas. Actions that are posted later may overtake it,
    /// and it is dropped when the loops stop.
    /// </summary>
    internal void PostMaintenance(Action action) => scheduler.PostMaintenance(this, action);

    /// <summary>Runs the actions posted so far; later ones wait, or a stream of them would starve appends. Call only from a poll.</summary>
    internal void RunPosted()
    {
        for (int left = _posted.Count; left > 0 && _posted.TryDequeue(out Action? action); left--)
        {
            action();
        }
    }

    /// <summary>
    /// Registers a one-time callback for the end of the current or next poll, replacing any pending one. The caller either sees what a poll
    /// has published, or is called back for that poll.
    /// </summary>
    internal void AfterNextPoll(Action polled)
    {
        lock (_gate)
        {
            _afterPoll = polled;
        }
    }

    /// <summary>For the scheduler: returns false if the replica is already scheduled.</summary>
    internal bool TryMarkScheduled()
    {
        lock (_gate)
        {
            bool wasScheduled = _isScheduled;
            _isScheduled = true;
            return !wasScheduled;
        }
    }

    /// <summary>For the scheduler: polls a replica that it has taken from its queue.</summary>
    internal void PollScheduled()
    {
        lock (_gate)
        {
            _isScheduled = false;
        }

        Poll();
    }

    /// <summary>Does all pending work on the caller's thread, unless another thread is polling.</summary>
    public void Poll()
    {
        while (TryBeginPoll())
        {
            RunWork();
            bool wasPollSkipped = EndPoll();
            if (!wasPollSkipped)
            {
                return;
            }

            if (!IsClosed)
            {
                Schedule(); // the next poll may belong to another loop
                return;
            }
        }
    }

    /// <summary>For the replica's maintenance loop: waits for the running poll, and runs the next one itself, with an action.</summary>
    internal void PollWith(Action action)
    {
        lock (_gate)
        {
            _isMaintenanceWaiting = true;
            while (_isPolling)
            {
                if (_hasFailed)
                {
                    return;
                }

                Monitor.Wait(_gate);
            }

            _isMaintenanceWaiting = false;
            _isPolling = true;
            _wasPollSkipped = false;
        }

        _posted.Enqueue(action);
        RunWork();
        bool wasPollSkipped = EndPoll();
        if (wasPollSkipped)
        {
            ScheduleSubmitted();
        }
    }

    /// <summary>Marks the replica as closed: from now on, a thread that submits work polls it.</summary>
    internal void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }
    }

    private bool TryBeginPoll()
    {
        lock (_gate)
        {
            if (_isPolling || _isMaintenanceWaiting)
            {
                _wasPollSkipped = true;
                return false;
            }

            _isPolling = true;
            _wasPollSkipped = false;
            return true;
        }
    }

    /// <summary>A poll that throws never ends, because the replica's state is unknown. So no thread may wait for it.</summary>
    private void RunWork()
    {
        try
        {
            work();
        }
        catch
        {
            lock (_gate)
            {
                _hasFailed = true;
                Monitor.Pulse(_gate);
            }

            throw;
        }
    }

    /// <summary>Returns true if another poll was skipped during this one.</summary>
    private bool EndPoll()
    {
        bool wasPollSkipped;
        Action? polled;
        lock (_gate)
        {
            _isPolling = false;
            wasPollSkipped = _wasPollSkipped;
            polled = _afterPoll;
            _afterPoll = null;
            if (_isMaintenanceWaiting)
            {
                Monitor.Pulse(_gate);
            }
        }

        polled?.Invoke();
        return wasPollSkipped;
    }
}
