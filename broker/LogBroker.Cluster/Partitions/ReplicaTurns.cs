using System.Collections.Concurrent;

namespace LogBroker.Cluster;

/// <summary>
/// Decides when one replica works. Whoever has work for it schedules it, and the partition's loop polls it; actions that are posted
/// run in the next poll. One thread works at a time, without a lock and without waiting: a thread that finds another one at work has
/// that one look again, so that nothing that was handed in before its call is missed.
/// After <see cref="Close"/> the loop may be gone: then whoever hands something in polls by itself, so that it is answered.
/// Thread-safe.
/// </summary>
/// <param name="scheduler">The partition's loop.</param>
/// <param name="work">Does all work that is there, <see cref="RunPosted"/> included.</param>
internal sealed class ReplicaTurns(IPartitionScheduler scheduler, Action work)
{
    private readonly ConcurrentQueue<Action> _posted = new();
    private Action? _polled;
    private int _isScheduled;
    private int _polls;
    private volatile bool _isClosed;

    /// <summary>Has the loop poll soon.</summary>
    public void Schedule() => scheduler.Schedule(this);

    /// <summary>Has the loop poll soon because something was handed in, which is answered even when the loop is gone.</summary>
    public void ScheduleHandedIn()
    {
        scheduler.Schedule(this);
        PollIfClosed();
    }

    /// <summary>As <see cref="ScheduleHandedIn"/>, for a caller with nothing else to do: it polls by itself if it may.</summary>
    public void PollOrSchedule()
    {
        if (!scheduler.TryPollHere(this))
        {
            ScheduleHandedIn();
        }
    }

    /// <summary>Runs an action in the next poll.</summary>
    public void Post(Action action)
    {
        _posted.Enqueue(action);
        ScheduleHandedIn();
    }

    /// <summary>Runs what was posted. For the poll only.</summary>
    public void RunPosted()
    {
        while (_posted.TryDequeue(out Action? action))
        {
            action();
        }
    }

    /// <summary>
    /// Has an action called once, when the present or the next poll has ended; it takes the place of one that still waits. A full fence:
    /// the caller either sees what a poll has published, or is told of that poll.
    /// </summary>
    public void AfterNextPoll(Action polled) => Interlocked.Exchange(ref _polled, polled);

    /// <summary>For the scheduler: false when the replica stands in its list already.</summary>
    public bool TryMarkScheduled() => Interlocked.Exchange(ref _isScheduled, 1) == 0;

    /// <summary>
    /// For the scheduler, before it polls. A full fence: what was handed in by a caller that was told "scheduled already" is seen by the
    /// poll that follows.
    /// </summary>
    public void ClearScheduled() => Interlocked.Exchange(ref _isScheduled, 0);

    /// <summary>Does all work that is there. The loop's, until it has ended.</summary>
    public void Poll()
    {
        if (Interlocked.Increment(ref _polls) != 1)
        {
            return;
        }

        int seen;
        do
        {
            seen = Volatile.Read(ref _polls);
            work();
        }
        while (Interlocked.Add(ref _polls, -seen) != 0);

        TellPolled();
    }

    /// <summary>
    /// One poll, unless one is scheduled or under way. What is handed in meanwhile is left to the loop, so the caller is not kept.
    /// </summary>
    public bool TryPollOnce()
    {
        if (Volatile.Read(ref _isScheduled) != 0 || Interlocked.CompareExchange(ref _polls, 1, 0) != 0)
        {
            return false;
        }

        work();
        if (Interlocked.Exchange(ref _polls, 0) != 1)
        {
            ScheduleHandedIn();
        }

        TellPolled();
        return true;
    }

    /// <summary>Polls if the loop may be gone, whichever came first: the closing, or what was handed in.</summary>
    public void PollIfClosed()
    {
        Interlocked.MemoryBarrier(); // what was handed in is visible before the flag is looked at
        if (_isClosed)
        {
            Poll();
        }
    }

    /// <summary>The loop is not needed any more.</summary>
    public void Close() => _isClosed = true;

    private void TellPolled()
    {
        if (Volatile.Read(ref _polled) is not null)
        {
            Interlocked.Exchange(ref _polled, null)?.Invoke();
        }
    }
}
