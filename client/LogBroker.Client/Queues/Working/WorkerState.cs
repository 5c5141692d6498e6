using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// The records that a worker holds in one queue: it passes them to calls, renews their locks, and decides when streams send settlements and
/// credit. Thread-safe through the lock of its <see cref="CallPool"/>.
/// </summary>
internal sealed class WorkerState(BrokerCalls calls, string queue, HandlerOptions options, CallPool pool, QueueAttempts attempts)
{
    /// <summary>How often <see cref="OnTick"/> must be called.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>When a record has waited this long for its call, a grown window is given back, so that other workers can help.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly UnstartedRecords _unstarted = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _running;

    /// <summary>The size of the records whose attempts only wait for their calls' records.</summary>
    private long _waitingBytes;
    private int _finishedSinceFlush;
    private bool _isStarved;
    private bool _isStopped;
    private bool _isClosing;

    public Lock Lock => pool.Lock;

    public QueueAttempts Attempts => attempts;

    public WorkerCredit Credit { get; } = new(options);

    public Dictionary<TopicPartition, WorkerPartition> Partitions { get; } = [];

    public List<WorkCall> Streams { get; } = [];

    public TimeSpan Now => pool.Now;

    public bool HasUnstarted => _unstarted.Count > 0;

    public bool HasRunning => _running > 0;

    /// <summary>When the latest call began; null before the first.</summary>
    public TimeSpan? LastCallAt { get; private set; }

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
                if (_isStopped || _isStarved)
                {
                    _unstarted.GiveBack(delivery);
                }

                pool.StartSlot();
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
        if (pool.StartsCalls && !_isStarved)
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
        records += pool.AbortCallsOf(delivery);
        if (records > 0)
        {
            LogEvents.QueueLocksLost(calls.Log, queue, delivery.Partition.Id, records);
        }
    }

    /// <summary>Checks the times of locks and credit. Called under the lock.</summary>
    public void OnTick(TimeSpan now)
    {
        if (FindLongWaiting(now) is not null)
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
            GiveBackUnstarted();
        }
    }

    /// <summary>Returns the delivery of the oldest unstarted record if that has waited too long. Called under the lock.</summary>
    public LockedRecords? FindLongWaiting(TimeSpan now) =>
        _unstarted.TryPeek(out LockedRecords? oldest) && now - oldest.ArrivedAt > WaitMax ? oldest : null;

    /// <summary>Gives back the unstarted records, and takes no more until <see cref="Resume"/>. Called under the lock.</summary>
    public void Starve()
    {
        _isStarved = true;
        Credit.ResetWindow();
        GiveBackUnstarted();
        Flush();
    }

    public void Resume()
    {
        _isStarved = false;
        Flush();
    }

    /// <summary>Gives back all unstarted records, also those in flight. Completes when no call is running.</summary>
    public Task DrainAsync()
    {
        lock (Lock)
        {
            _isStopped = true;
            GiveBackUnstarted();
            foreach (WorkerPartition partition in Partitions.Values)
            {
                partition.GiveBackOthers();
            }

            Flush();
            return _drained.Task;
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

    /// <summary>Gives a slot the oldest record whose lock is valid, and which has not expired. Called under the lock.</summary>
    public bool TryBegin(CallSlot slot, TimeSpan now)
    {
        while (_unstarted.TryPeek(out LockedRecords? delivery))
        {
            if (now >= delivery.ValidUntil)
            {
                Lose(delivery);
                Flush();
                continue;
            }

            int index = _unstarted.Take(delivery);
            if (delivery.HasExpired(index, now))
            {
                // The broker makes it a dead letter in place of delivering it again.
                Settle(delivery, index, Disposition.GiveBack);
                continue;
            }

            slot.Begin(this, delivery, index, now);
            _running++;
            LastCallAt = now;
            return true;
        }

        return false;
    }

    /// <summary>Called under the lock, when a call has returned before the records that it has enqueued are written.</summary>
    public void OnWaiting(CallSlot slot, TimeSpan duration)
    {
        _waitingBytes += slot.RecordBytes;
        Credit.OnCallEnded(duration);
    }

    /// <summary>Cancels a call that has run for the attempt timeout. Called under the lock.</summary>
    public void TimeOut(CallSlot slot)
    {
        LogEvents.QueueAttemptTimedOut(calls.Log, queue, slot.Delivery!.Partition.Id, slot.Current.Offset, options.AttemptTimeout);
        slot.TimeOut();
    }

    /// <summary>Settles a slot's record. Called under the lock.</summary>
    public void Finish(CallSlot slot, Disposition result, TimeSpan duration)
    {
        if (slot.IsWaiting)
        {
            _waitingBytes -= slot.RecordBytes;
        }
        else
        {
            Credit.OnCallEnded(duration);
        }

        Settle(slot.Delivery!, slot.Index, result);
        slot.Delivery = null;
        _running--;
    }

    /// <summary>Sends the settlements of finished records, unless a few can wait for the next call's. Called under the lock.</summary>
    public void FlushFinished(bool hasNextCall)
    {
        if (hasNextCall ? 4 * _finishedSinceFlush >= Credit.Window : _finishedSinceFlush > 0)
        {
            Flush();
        }
    }

    private void Settle(LockedRecords delivery, int index, Disposition disposition)
    {
        delivery.Partition.Settle(delivery, index, disposition);
        _finishedSinceFlush++;
    }

    private void GiveBackUnstarted()
    {
        Credit.RevokeAll();
        _unstarted.TrimTo(0);
    }
}
