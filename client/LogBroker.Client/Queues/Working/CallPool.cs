namespace LogBroker.Client;

/// <summary>
/// The concurrent calls of a worker, which all its queues share. A free call takes a record of the earliest queue that has one. Thread-safe
/// through <see cref="Lock"/>, which also guards the queues, their partitions and their streams. No handler runs under it.
/// </summary>
/// <remarks>
/// A queue is starved once its records have waited too long because of earlier queues. It and all later ones then give their records back,
/// so that other workers can have them, and take none until a call is free for them.
/// </remarks>
internal sealed class CallPool(TimeProvider clock, HandlerOptions options, Action<Exception> fail, CancellationToken stopping)
{
    /// <summary>The settlement of a shorter call may wait for those of the next calls.</summary>
    private static readonly TimeSpan ShortCall = TimeSpan.FromMilliseconds(1);

    /// <summary>Starved queues resume one at a time, so that the records of the earlier one arrive first.</summary>
    private static readonly TimeSpan ResumeInterval = TimeSpan.FromMilliseconds(100);

    private readonly long _origin = clock.GetTimestamp();
    private readonly List<CallSlot> _slots = [];
    private readonly Stack<CallSlot> _idleSlots = new();

    /// <summary>In order of priority.</summary>
    private WorkerState[] _queues = [];

    /// <summary>The number of queues at the end of the list that are starved.</summary>
    private int _starved;
    private TimeSpan _resumedAt;

    /// <summary>The running attempts that only wait for their calls' records. They do not count toward the concurrency.</summary>
    private int _waiting;
    private bool _isSlotStarting;

    public Lock Lock { get; } = new();

    /// <summary>The worker's monotonic time.</summary>
    public TimeSpan Now => clock.GetElapsedTime(_origin);

    public bool StartsCalls => !stopping.IsCancellationRequested && !options.IsPaused;

    /// <summary>Adds a queue after the others, before the worker runs.</summary>
    public void Add(WorkerState queue) => _queues = [.. _queues, queue];

    /// <summary>Checks the times of calls, and looks for starved queues.</summary>
    public void OnTick()
    {
        lock (Lock)
        {
            TimeSpan now = Now;
            foreach (CallSlot slot in _slots)
            {
                if (slot is { Delivery: not null, IsWaiting: false, Current.IsTimedOut: false }
                    && now - slot.StartedAt >= options.AttemptTimeout)
                {
                    slot.Queue!.TimeOut(slot);
                }
            }

            FindStarved(now);
            if (StartsCalls)
            {
                StartSlot(); // after a pause that was shorter than a tick, and for starved queues
            }
        }
    }

    /// <summary>Cancels the calls of one delivery, and returns their number. Called under the lock.</summary>
    public int AbortCallsOf(LockedRecords delivery)
    {
        int aborted = 0;
        foreach (CallSlot slot in _slots)
        {
            if (slot.Delivery == delivery)
            {
                aborted++;
                slot.Abort();
            }
        }

        return aborted;
    }

    public void AbortCalls()
    {
        lock (Lock)
        {
            foreach (var slot in _slots.FindAll(static slot => slot.Delivery is not null))
            {
                slot.Abort();
            }
        }
    }

    /// <summary>
    /// Starts one more slot. That starts the next one, so short calls do not wake more threads than they can use. Called under the lock.
    /// </summary>
    public void StartSlot()
    {
        if (_isSlotStarting || _slots.Count - _idleSlots.Count - _waiting == options.Concurrency)
        {
            return;
        }

        if (!HasUnstarted())
        {
            ResumeStarved();
            return;
        }

        if (!_idleSlots.TryPop(out CallSlot? slot))
        {
            _slots.Add(slot = new CallSlot());
        }

        _isSlotStarting = true;
        _ = RunSlotAsync(slot);
    }

    private bool HasUnstarted()
    {
        foreach (WorkerState queue in _queues)
        {
            if (queue.HasUnstarted)
            {
                return true;
            }
        }

        return false;
    }

    private void FindStarved(TimeSpan now)
    {
        // The last time at which an earlier queue was seen to have work.
        TimeSpan? preferredAt = null;
        for (int i = 0; i < _queues.Length - _starved; i++)
        {
            WorkerState queue = _queues[i];
            if (queue.FindLongWaiting(now) is { } oldest && preferredAt >= oldest.ArrivedAt)
            {
                _starved = _queues.Length - i;
                foreach (WorkerState starved in _queues.AsSpan(i))
                {
                    starved.Starve();
                }

                return;
            }

            TimeSpan? busyAt = queue.HasUnstarted || queue.HasRunning ? now : queue.LastCallAt;
            if (preferredAt is null || busyAt > preferredAt)
            {
                preferredAt = busyAt;
            }
        }
    }

    private void ResumeStarved()
    {
        if (_starved > 0 && Now - _resumedAt >= ResumeInterval)
        {
            _queues[^_starved].Resume();
            _starved--;
            _resumedAt = Now;
        }
    }

    private async Task RunSlotAsync(CallSlot slot)
    {
        // The pool's global queue, so that work which is waiting there goes first.
        await Task.Yield();

        Action<CallSlot> onWaiting = OnWaiting;
        for (Disposition? result = null; MoveNext(slot, result);)
        {
            try
            {
                result = await slot.Queue!.Attempts.RunAsync(slot, onWaiting).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // The application's IsRetriable has thrown.
                result = Disposition.GiveBack;
                fail(e);
            }
        }
    }

    /// <summary>Lets another slot run in the place of one that keeps its record and lock until its call's records are written.</summary>
    private void OnWaiting(CallSlot slot)
    {
        TimeSpan now = Now;
        lock (Lock)
        {
            slot.IsWaiting = true;
            _waiting++;
            slot.Queue!.OnWaiting(slot, now - slot.StartedAt);
            if (StartsCalls)
            {
                StartSlot();
            }
        }
    }

    /// <summary>Settles a slot's record, if it has one, and gives it the next. Returns false if the slot is idle now.</summary>
    private bool MoveNext(CallSlot slot, Disposition? result)
    {
        TimeSpan now = Now;
        lock (Lock)
        {
            bool isUrgent = result is not null && Finish(slot, result, now - slot.StartedAt);
            _isSlotStarting &= result is not null;

            // After a long call the thread goes back to the pool, so that a handler that computes does not hold up streams and timers.
            bool hasNext = !isUrgent && TryBegin(slot, now);
            if (!hasNext)
            {
                _idleSlots.Push(slot);
            }

            foreach (WorkerState queue in _queues)
            {
                queue.FlushFinished(hasNextCall: hasNext && queue == slot.Queue);
            }

            if (StartsCalls)
            {
                StartSlot();
            }

            return hasNext;
        }
    }

    /// <summary>Returns true if the settlement should be sent at once, and the slot should become idle.</summary>
    private bool Finish(CallSlot slot, Disposition result, TimeSpan duration)
    {
        bool isUrgent = slot.IsWaiting || duration >= ShortCall || slot.Current.Attempt > 1;
        slot.Queue!.Finish(slot, result, duration);
        if (slot.IsWaiting)
        {
            slot.IsWaiting = false;
            _waiting--;
        }

        return isUrgent;
    }

    private bool TryBegin(CallSlot slot, TimeSpan now)
    {
        if (!StartsCalls)
        {
            return false;
        }

        foreach (WorkerState queue in _queues)
        {
            if (queue.TryBegin(slot, now))
            {
                return true;
            }
        }

        return false;
    }
}
