using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// The records that a worker holds: it starts calls for them, renews their locks, and decides when streams send settlements and credit.
/// Thread-safe through <see cref="Lock"/>, which also guards its partitions and streams. No handler runs under it.
/// </summary>
internal sealed class WorkerState(
    BrokerCalls calls, string queue, HandlerOptions options, QueueAttempts attempts, Action<Exception> fail, CancellationToken stopping)
{
    /// <summary>How often <see cref="OnTick"/> must be called.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The settlement of a shorter call may wait for those of the next calls.</summary>
    private static readonly TimeSpan ShortCall = TimeSpan.FromMilliseconds(1);

    /// <summary>When a record has waited this long for its call, a grown window is given back, so that other workers can help.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly long _origin = calls.Options.TimeProvider.GetTimestamp();
    private readonly UnstartedRecords _unstarted = new();
    private readonly List<CallSlot> _slots = [];
    private readonly Stack<CallSlot> _idleSlots = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _running;

    /// <summary>The running attempts that only wait for their calls' records. They do not count toward the concurrency.</summary>
    private int _waiting;
    private long _waitingBytes;
    private int _finishedSinceFlush;
    private bool _isSlotStarting;
    private bool _isStopped;
    private bool _isClosing;

    public Lock Lock { get; } = new();

    public WorkerCredit Credit { get; } = new(options);

    public Dictionary<TopicPartition, WorkerPartition> Partitions { get; } = [];

    public List<WorkCall> Streams { get; } = [];

    /// <summary>The worker's monotonic time.</summary>
    public TimeSpan Now => calls.Options.TimeProvider.GetElapsedTime(_origin);

    private bool TakesRecords => !stopping.IsCancellationRequested && !options.IsPaused;

    public void OnDelivery(WorkCall stream, LockedRecords delivery)
    {
        lock (Lock)
        {
            WorkerPartition partition = delivery.Partition;
            stream.Credit.OnDelivery(delivery.Count, delivery.WireBytes, Credit.Window);

            // A delivery that is dropped here is given back by the first request of the partition's next stream.
            if (partition.Stream == stream && delivery.Count > 0)
            {
                foreach (LockedRecords obsolete in partition.Add(delivery))
                {
                    Lose(obsolete);
                }

                delivery.ArrivedAt = Now;
                _unstarted.Add(delivery);
                if (_isStopped)
                {
                    _unstarted.GiveBack(delivery);
                }

                StartSlot(isInReceiveLoop: true);
            }

            Flush();
        }
    }

    /// <summary>Applies the outcomes of one partition. Called under the lock.</summary>
    public void OnSettled(WorkerPartition partition, SettledPartition result)
    {
        IReadOnlyList<SettleRange> ranges = partition.OnSettled(result.Outcomes, Now, Lose);
        int late = 0;
        for (int i = 0; i < ranges.Count; i++)
        {
            switch (ranges[i].Action, result.Outcomes[i])
            {
                case (SettleRange.Types.Action.Accept, SettledPartition.Types.Outcome.Done):
                    LogEvents.QueueAccepted(calls.Log, queue, partition.Id, ranges[i].First, ranges[i].Last);
                    break;
                case (SettleRange.Types.Action.Accept, SettledPartition.Types.Outcome.LockLost):
                    late += (int)(ranges[i].Last - ranges[i].First + 1);
                    break;
            }
        }

        if (late > 0)
        {
            LogEvents.QueueLocksLost(calls.Log, queue, partition.Id, late);
        }
    }

    /// <summary>Grants credit, and wakes the streams that have anything to send. Called under the lock.</summary>
    public void Flush()
    {
        _finishedSinceFlush = 0;
        if (TakesRecords)
        {
            Credit.Distribute(_unstarted.Count + _running, _unstarted.Bytes + _waitingBytes);
        }

        foreach (var stream in Streams)
        {
            stream.WakeIfDue();
        }

        if (_isStopped && _running == 0)
        {
            _drained.TrySetResult();
        }

        if (_isClosing && Partitions.Values.All(static p => p.IsSettled))
        {
            _settled.TrySetResult();
        }
    }

    /// <summary>Ends the work on a delivery whose locks may have ended. Called under the lock.</summary>
    public void Lose(LockedRecords delivery)
    {
        if (delivery.IsLost)
        {
            return;
        }

        delivery.IsLost = true;
        int records = delivery.Count - delivery.Started;
        _unstarted.GiveBack(delivery);
        foreach (CallSlot slot in _slots)
        {
            if (slot.Delivery == delivery)
            {
                records++;
                slot.Abort();
            }
        }

        if (records > 0)
        {
            LogEvents.QueueLocksLost(calls.Log, queue, delivery.Partition.Id, records);
        }
    }

    /// <summary>Checks the times of calls, locks and credit. Called under the lock.</summary>
    public void OnTick(TimeSpan now)
    {
        foreach (CallSlot slot in _slots)
        {
            if (slot is { Delivery: { } delivery, IsWaiting: false }
                && !slot.Current.IsTimedOut
                && now - slot.StartedAt >= options.AttemptTimeout)
            {
                LogEvents.QueueAttemptTimedOut(calls.Log, queue, delivery.Partition.Id, slot.Current.Offset, options.AttemptTimeout);
                slot.TimeOut();
            }
        }

        if (_unstarted.TryPeek(out LockedRecords? oldest) && now - oldest.ArrivedAt > WaitMax)
        {
            Credit.ResetWindow();
            _unstarted.TrimTo(Math.Max(Credit.WindowMin + Streams.Count - _running, 0));
        }

        foreach (LockedRecords delivery in Partitions.Values.SelectMany(static p => p.Deliveries).ToArray())
        {
            if (now >= delivery.ValidUntil)
            {
                Lose(delivery);
            }
            else if (now >= delivery.RenewAt && !delivery.IsRenewing && !delivery.IsLost)
            {
                delivery.Partition.Renew(delivery, includesTimedOut: false);
            }
        }

        Credit.OnTick(_unstarted.Count + _running);
        if (options.IsPaused)
        {
            Credit.RevokeAll();
            _unstarted.TrimTo(0);
        }
        else if (TakesRecords)
        {
            StartSlot(isInReceiveLoop: false); // after a pause that was shorter than a tick
        }
    }

    /// <summary>Gives back all unstarted records, also those in flight. Completes when no call is running.</summary>
    public Task DrainAsync()
    {
        lock (Lock)
        {
            _isStopped = true;
            Credit.RevokeAll();
            _unstarted.TrimTo(0);
            foreach (WorkerPartition partition in Partitions.Values)
            {
                partition.GiveBackOthers();
            }

            Flush();
            return _drained.Task;
        }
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

    /// <summary>Completes when the broker has confirmed all settlements.</summary>
    public Task CloseAsync()
    {
        lock (Lock)
        {
            if (_running > 0)
            {
                LogEvents.QueueCallsLeftBehind(calls.Log, queue, _running, PartitionWork.CancelGracePeriod.TotalSeconds);
            }

            _isClosing = true;
            Flush();
            return _settled.Task;
        }
    }

    /// <summary>Starts one more slot. That starts the next one, so short calls do not wake more threads than they can use.</summary>
    private void StartSlot(bool isInReceiveLoop)
    {
        if (_isSlotStarting || _unstarted.Count == 0 || _slots.Count - _idleSlots.Count - _waiting == options.Concurrency)
        {
            return;
        }

        if (!_idleSlots.TryPop(out CallSlot? slot))
        {
            _slots.Add(slot = new CallSlot());
        }

        _isSlotStarting = true;
        _ = RunSlotAsync(slot, isInReceiveLoop);
    }

    private async Task RunSlotAsync(CallSlot slot, bool isInReceiveLoop)
    {
        if (isInReceiveLoop)
        {
            await DeferredContinuation.Yield();
        }
        else
        {
            // The pool's global queue, so that work which is waiting there goes first.
            await Task.Yield();
        }

        Action<CallSlot> onWaiting = OnWaiting;
        for (Disposition? result = null; MoveNext(slot, result);)
        {
            try
            {
                result = await attempts.RunAsync(slot, onWaiting).ConfigureAwait(false);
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
            _waitingBytes += slot.RecordBytes;
            Credit.OnCallEnded(now - slot.StartedAt);
            if (TakesRecords)
            {
                StartSlot(isInReceiveLoop: false);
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

            if (isUrgent || 4 * _finishedSinceFlush >= Credit.Window || (!hasNext && (_finishedSinceFlush > 0 || _running == 0)))
            {
                Flush();
            }

            if (TakesRecords)
            {
                StartSlot(isInReceiveLoop: false);
            }

            return hasNext;
        }
    }

    /// <summary>Returns true if the settlement should be sent at once, and the slot should become idle.</summary>
    private bool Finish(CallSlot slot, Disposition result, TimeSpan duration)
    {
        bool isUrgent = slot.IsWaiting || duration >= ShortCall || slot.Current.Attempt > 1;
        if (slot.IsWaiting)
        {
            slot.IsWaiting = false;
            _waiting--;
            _waitingBytes -= slot.RecordBytes;
        }
        else
        {
            Credit.OnCallEnded(duration);
        }

        slot.Delivery!.Partition.Settle(slot.Delivery, slot.Index, result);
        slot.Delivery = null;
        _running--;
        _finishedSinceFlush++;
        return isUrgent;
    }

    private bool TryBegin(CallSlot slot, TimeSpan now)
    {
        while (TakesRecords && _unstarted.TryPeek(out LockedRecords? delivery))
        {
            if (now < delivery.ValidUntil)
            {
                slot.Begin(delivery, _unstarted.Take(delivery), now);
                _running++;
                return true;
            }

            Lose(delivery);
        }

        return false;
    }
}
