namespace LogBroker.Replication;

/// <summary>
/// Schedules the work of one replica. Any thread with work schedules it, and the partition's loop polls it; posted actions run in the next
/// poll. One thread polls at a time, and only <see cref="PollWith"/> waits: any other thread that finds a poll in progress makes that poll
/// repeat, so no work submitted before its call is missed.
/// After <see cref="Close"/> the loop may be gone, so a thread that submits work polls inline to complete it. Thread-safe.
/// </summary>
/// <param name="scheduler">The partition's loop.</param>
/// <param name="work">Does all pending work, <see cref="RunPosted"/> included.</param>
internal sealed class ReplicaScheduler(IPartitionScheduler scheduler, Action work)
{
    private readonly LockedQueue<Action> _posted = new();
    private Action? _afterPoll;
    private int _isScheduled;
    private int _pollRequests;
    private bool _isNextPollReserved;
    private volatile bool _isClosed;

    /// <summary>True if many bytes were waiting when the last ones arrived.</summary>
    public bool IsBulk { get; private set; }

    public bool HasPosted => _posted.Count > 0;

    private bool IsNextPollReserved => Volatile.Read(ref _isNextPollReserved);

    /// <summary>Reports the bytes that wait to be appended, before their poll is scheduled.</summary>
    public void OnBytesWaiting(long bytes) => IsBulk = bytes > ClusterSettings.SmallEntriesBytesMax;

    public void Schedule() => scheduler.Schedule(this);

    /// <summary>Schedules a poll for submitted work, which is completed even if the loop is gone.</summary>
    public void ScheduleSubmitted()
    {
        scheduler.Schedule(this);
        PollIfClosed();
    }

    /// <summary>Like <see cref="ScheduleSubmitted"/>, for an otherwise idle caller: polls inline if possible.</summary>
    public void PollOrSchedule()
    {
        if (!scheduler.TryPollHere(this))
        {
            ScheduleSubmitted();
        }
    }

    /// <summary>Runs an action in the next poll.</summary>
    public void Post(Action action)
    {
        _posted.Enqueue(action);
        ScheduleSubmitted();
    }

    /// <summary>
    /// Runs an action in a poll that may wait for the disk without delaying other replicas. Actions that are posted later may overtake it,
    /// and it is dropped when the loops stop.
    /// </summary>
    public void PostMaintenance(Action action) => scheduler.PostMaintenance(this, action);

    /// <summary>Runs the actions posted so far; later ones wait, or a stream of them would starve appends. Call only from a poll.</summary>
    public void RunPosted()
    {
        for (int left = _posted.Count; left > 0 && _posted.TryDequeue(out Action? action); left--)
        {
            action();
        }
    }

    /// <summary>
    /// Registers a one-time callback for the end of the current or next poll, replacing any pending one. A full fence: the caller either
    /// sees what a poll has published, or is called back for that poll.
    /// </summary>
    public void AfterNextPoll(Action polled) => Interlocked.Exchange(ref _afterPoll, polled);

    /// <summary>For the scheduler: returns false if the replica is already scheduled.</summary>
    public bool TryMarkScheduled() => Interlocked.Exchange(ref _isScheduled, 1) == 0;

    /// <summary>For the scheduler, before a poll. A full fence: the poll sees the work of callers that found the flag set.</summary>
    public void ClearScheduled() => Interlocked.Exchange(ref _isScheduled, 0);

    /// <summary>Does all pending work. Only loops call it, until they have stopped.</summary>
    public void Poll()
    {
        if (IsNextPollReserved || Interlocked.Increment(ref _pollRequests) != 1)
        {
            return;
        }

        int seen;
        do
        {
            seen = Volatile.Read(ref _pollRequests);
            work();
            if ((IsBulk || IsNextPollReserved) && !_isClosed)
            {
                EndPoll(seen); // the next poll may belong to another loop
                return;
            }
        }
        while (Interlocked.Add(ref _pollRequests, -seen) != 0);

        NotifyPolled();
    }

    /// <summary>Polls once, unless a poll is scheduled or running. Work submitted meanwhile is left to the loop.</summary>
    public bool TryPollOnce()
    {
        if (IsNextPollReserved || Volatile.Read(ref _isScheduled) != 0 || Interlocked.CompareExchange(ref _pollRequests, 1, 0) != 0)
        {
            return false;
        }

        work();
        EndPoll(served: 1);
        return true;
    }

    /// <summary>For the replica's maintenance loop: waits for the running poll, and runs the next one itself, with an action.</summary>
    public void PollWith(Action action)
    {
        Volatile.Write(ref _isNextPollReserved, true);
        SpinWait.SpinUntil(() => Interlocked.CompareExchange(ref _pollRequests, 1, 0) == 0);
        Interlocked.Exchange(ref _isNextPollReserved, false); // a full fence: this poll sees the work of those that found the flag set
        _posted.Enqueue(action);
        work();
        EndPoll(served: 1);
    }

    /// <summary>Polls if the loop may be gone, whether the close or the submitted work came first.</summary>
    public void PollIfClosed()
    {
        Interlocked.MemoryBarrier(); // submitted work must be visible before the flag is read
        if (_isClosed)
        {
            Poll();
        }
    }

    /// <summary>Marks the replica as closed: from now on, a thread that submits work polls inline.</summary>
    public void Close() => _isClosed = true;

    /// <summary>Leaves the requests that arrived during a poll to a loop.</summary>
    private void EndPoll(int served)
    {
        if (Interlocked.Exchange(ref _pollRequests, 0) != served)
        {
            ScheduleSubmitted();
        }

        NotifyPolled();
    }

    private void NotifyPolled()
    {
        if (Volatile.Read(ref _afterPoll) is not null)
        {
            Interlocked.Exchange(ref _afterPoll, null)?.Invoke();
        }
    }
}
