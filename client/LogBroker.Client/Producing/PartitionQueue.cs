using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The batches of one partition, in order: open, sealed, in flight, completed.</summary>
/// <remarks>
/// Order and exactly-once delivery depend on these rules:
/// <list type="bullet">
/// <item>A batch gets its sequence number when it is first sent.</item>
/// <item>At most five batches are in flight, all over one stream. The broker remembers the last five for deduplication, and no batch is
/// sent that would push an unacknowledged one out of that window.</item>
/// <item>After an error or a lost stream, nothing is sent until every batch in flight has ended. The batches are then resent in order, from
/// the first unacknowledged one, with their old sequence numbers, so that the broker can deduplicate them.</item>
/// <item>A permanent failure leaves a gap in the sequence. If the batch was certainly not written, the later ones are renumbered. If it may
/// have been written, they get a new producer epoch, and those that may have been written themselves fail as unknown.</item>
/// <item>A batch that is rejected because of some of its records is rebuilt without them, and the sequence continues from there.</item>
/// <item>Only the NodeSender for the partition's leader may send its batches. After a leader change, batches that the old leader does not
/// acknowledge are resent to the new one, and late responses are ignored. Any copies that the old leader still writes have either the same
/// sequence numbers, which the broker deduplicates, or an expired epoch.</item>
/// </list>
/// One lock guards this queue and its helper objects. Listeners are called outside it, by one thread at a time, in order.
/// </remarks>
internal sealed class PartitionQueue
{
    /// <summary>Passed as the current time where reading the clock is too costly. The sweeper then handles linger and backoff.</summary>
    private const long TimeNotRead = -1;

    private readonly ProducerCore _core;
    private readonly TopicQueue _topic;
    private readonly Lock _gate = new();
    private readonly BatchNotifier _notifier;
    private readonly BatchSequence _sequence = new();
    private readonly SendBackoff _backoff;
    private readonly UnsentBatches _unsent;
    private readonly SentBatches _sent;

    /// <summary>The only sender that may take batches.</summary>
    private NodeSender? _owner;
    private bool _isScheduled;

    /// <summary>The time at which a sweep first found it scheduled but not served; 0 for never.</summary>
    private long _scheduledSince;
    private bool _isClosed;
    private long _acknowledgedEnd;

    public PartitionQueue(ProducerCore core, TopicQueue topic, int partition)
    {
        _core = core;
        _topic = topic;
        Partition = partition;
        _notifier = new BatchNotifier(core, _gate);
        _backoff = new SendBackoff(core);
        _unsent = new UnsentBatches(core, topic, this, _notifier);
        _sent = new SentBatches(core, topic, partition, _notifier, _sequence, _backoff);
    }

    public string Topic => _topic.Name;

    public int Partition { get; }

    /// <summary>The offset after the last acknowledged record; 0 if there is none. Set before listeners are called.</summary>
    public long AcknowledgedEnd => Volatile.Read(ref _acknowledgedEnd);

    /// <summary>True while anything is unfinished.</summary>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return !_notifier.IsEmpty;
            }
        }
    }

    /// <summary>The producer id and epoch that it uses now.</summary>
    public ProducerIdentity Identity
    {
        get
        {
            lock (_gate)
            {
                return _sequence.Identity;
            }
        }
    }

    /// <summary>See <see cref="SendBackoff.TimeoutStart"/>. Needs no lock.</summary>
    public long TimeoutStart(OutgoingBatch batch) => _backoff.TimeoutStart(batch);

    /// <summary>Appends a record to the open batch.</summary>
    /// <param name="record">The record.</param>
    /// <param name="timestampMs">Its time.</param>
    /// <param name="delivery">Its listener.</param>
    /// <param name="submittedAt">The monotonic time at which it was submitted; <see cref="long.MaxValue"/> for just now.</param>
    /// <param name="grantedBytes">Memory that the caller has already reserved for it; the unused part is released.</param>
    /// <param name="neededBytes">The bytes to reserve if there was no memory, or the size of a record that is too large.</param>
    public BatchAppendOutcome Append(
        in ProducerRecord record, long timestampMs, in Delivery delivery, long submittedAt, long grantedBytes, out long neededBytes)
    {
        bool mustSchedule;
        BatchAppendOutcome outcome;
        try
        {
            lock (_gate)
            {
                neededBytes = 0;
                outcome = _isClosed
                    ? BatchAppendOutcome.Closed
                    : _unsent.Append(record, timestampMs, delivery, submittedAt, ref grantedBytes, out neededBytes);
                mustSchedule = outcome == BatchAppendOutcome.Done && MarkScheduled(TimeNotRead);
            }
        }
        finally
        {
            if (grantedBytes > 0)
            {
                _core.Memory.Release(grantedBytes);
            }
        }

        if (mustSchedule)
        {
            _core.Routes.Schedule(this, maySendInline: record.Value is not { Length: > NodeSender.InlineBytesMax });
        }

        return outcome;
    }

    /// <summary>Sends all records now. The task completes when all of them have completed; null when there are none.</summary>
    public Task? Flush()
    {
        bool mustSchedule;
        Task? ended;
        lock (_gate)
        {
            if (_notifier.Last is not { } last)
            {
                return null;
            }

            ended = last.CompletedAsync();
            _unsent.SealOpen();
            mustSchedule = MarkScheduled(_core.Now());
        }

        if (mustSchedule)
        {
            _core.Routes.Schedule(this);
        }

        return ended;
    }

    /// <summary>Sends an open batch as soon as possible, because memory is short.</summary>
    public void SealAndSchedule()
    {
        bool mustSchedule;
        lock (_gate)
        {
            _unsent.SealOpen();
            mustSchedule = MarkScheduled(_core.Now());
        }

        NotifyAndSchedule(mustSchedule);
    }

    /// <summary>Fails all batches and accepts no more, because the producer or the partition is gone.</summary>
    public void Close(LogBrokerException error)
    {
        lock (_gate)
        {
            _isClosed = true;
            _sent.Close(error);
            _unsent.Clear();
        }

        _notifier.NotifyCompleted();
    }

    /// <summary>Sets the owner, before the scheduled partition is posted to that sender.</summary>
    public void AssignTo(NodeSender sender)
    {
        lock (_gate)
        {
            _owner = sender;
        }
    }

    /// <summary>True while the partition is scheduled on this sender.</summary>
    public bool IsOwnedBy(NodeSender sender)
    {
        lock (_gate)
        {
            return _isScheduled && _owner == sender;
        }
    }

    /// <summary>Takes the next batch to send. Any sender other than the partition's current one gets nothing.</summary>
    /// <param name="sender">The calling sender.</param>
    /// <param name="leaderEpoch">The epoch of the leader that it sends to.</param>
    /// <param name="batch">The batch to send, with a reference that the sender drops.</param>
    /// <param name="attempt">The attempt number, which must be passed back with the response.</param>
    /// <param name="hasMore">True when the sender should call again; the partition stays scheduled then.</param>
    public TakeOutcome TryTake(NodeSender sender, int leaderEpoch, out OutgoingBatch? batch, out int attempt, out bool hasMore)
    {
        lock (_gate)
        {
            batch = null;
            attempt = 0;
            hasMore = false;
            if (!_isScheduled || _owner != sender)
            {
                return TakeOutcome.Nothing;
            }

            long now = _core.Now();
            _scheduledSince = 0;
            _sent.DrainIfSenderChanged(sender);
            if (!CanSend(now))
            {
                _isScheduled = false;
                return TakeOutcome.Nothing;
            }

            TakeOutcome preparation = _core.IsIdempotent ? _sent.PrepareSequence() : TakeOutcome.Batch;
            if (preparation != TakeOutcome.Batch)
            {
                _isScheduled = false;
                return preparation;
            }

            batch = _sent.HasBatchToResend ? _sent.DequeueResend() : _unsent.Take();
            _sent.Add(batch, sender, leaderEpoch, now);
            attempt = batch.Attempts;
            hasMore = CanSend(now);
            _isScheduled = hasMore;
            return TakeOutcome.Batch;
        }
    }

    /// <summary>Pauses the partition for a backoff, because it has no leader or its leader is unreachable.</summary>
    /// <param name="sender">The reporting sender, or null. A sender that no longer owns the partition is ignored.</param>
    /// <param name="why">The reason.</param>
    public void BackOff(NodeSender? sender, LogBrokerException why)
    {
        lock (_gate)
        {
            if (sender is not null && (!_isScheduled || _owner != sender))
            {
                return;
            }

            _isScheduled = false;
            _backoff.LastError = why;
            _backoff.LeaderMayBeStale = true;
            _backoff.Delay(why.RetryAfter);
            FailIfUnauthorized(why);
        }

        _notifier.NotifyCompleted();
    }

    /// <summary>Uses this producer id and epoch from now on, because <see cref="TryTake"/> requested one.</summary>
    public void SetProducerIdentity(ProducerIdentity identity)
    {
        bool mustSchedule;
        lock (_gate)
        {
            _sent.SetProducerIdentity(identity);
            mustSchedule = MarkScheduled(_core.Now());
        }

        NotifyAndSchedule(mustSchedule);
    }

    /// <summary>Backs off, because no identity could be obtained.</summary>
    public void OnIdentityFailed(LogBrokerException why)
    {
        lock (_gate)
        {
            _sequence.OnIdentityFailed();
            _backoff.LastError = why;
            _backoff.Delay(why.RetryAfter);
            FailIfUnauthorized(why);
        }

        _notifier.NotifyCompleted();
    }

    /// <summary>Called when the broker has acknowledged a batch.</summary>
    public void OnAck(OutgoingBatch batch, int attempt, in ProduceAckView ack)
    {
        bool mustSchedule;
        lock (_gate)
        {
            if (!_sent.TryRemoveInFlight(batch, attempt))
            {
                return;
            }

            if (ack.BaseOffset >= 0)
            {
                Volatile.Write(ref _acknowledgedEnd, ack.BaseOffset + batch.Records);
            }

            batch.Complete(ack);
            _backoff.LastError = null;
            _backoff.Reset();
            mustSchedule = AfterResponse();
        }

        NotifyAndSchedule(mustSchedule);
    }

    /// <summary>Called when the broker has rejected a batch.</summary>
    public void OnRejected(OutgoingBatch batch, int attempt, LogBrokerException error)
    {
        // Apply the leader hint first, so that the batch needs no backoff if the error names the leader.
        _core.Metadata.ApplyLeaderHint(Topic, Partition, error);
        bool mustSchedule;
        bool mustRefresh;
        lock (_gate)
        {
            if (!_sent.TryRemoveInFlight(batch, attempt))
            {
                return;
            }

            _sent.OnError(batch, error);
            mustSchedule = AfterResponse();

            // A partition is unknown if its topic was created again with fewer.
            mustRefresh = _backoff.LeaderMayBeStale || error.Reason == ErrorCode.UnknownTopicOrPartition;
        }

        NotifyAndSchedule(mustSchedule);
        if (mustRefresh)
        {
            _core.Routes.RefreshLeaders(_topic);
        }
    }

    /// <summary>Called when the stream ended before a batch's response arrived.</summary>
    public void OnLost(OutgoingBatch batch, int attempt, LogBrokerException error)
    {
        bool mustSchedule;
        lock (_gate)
        {
            if (!_sent.TryRemoveInFlight(batch, attempt))
            {
                return;
            }

            _sent.RequeueUnknown(batch, error);
            mustSchedule = AfterResponse();
        }

        NotifyAndSchedule(mustSchedule);
    }

    /// <summary>Called when a batch could not be written to the stream.</summary>
    public void OnUnsent(OutgoingBatch batch, int attempt, LogBrokerException error)
    {
        bool mustSchedule;
        lock (_gate)
        {
            if (!_sent.TryRemoveInFlight(batch, attempt))
            {
                return;
            }

            _sent.RequeueUnsent(batch, error);
            mustSchedule = AfterResponse();
        }

        NotifyAndSchedule(mustSchedule);
    }

    /// <summary>Sends the waiting batches to the new leader: another node, or the same in a later epoch.</summary>
    public void FollowLeader()
    {
        bool mustSchedule;
        lock (_gate)
        {
            long now = _core.Now();
            _backoff.Reset();
            _sent.RequeueIfLeaderMoved(now);

            // The previous sender will find that it no longer owns the partition.
            _isScheduled = false;
            _scheduledSince = 0;
            mustSchedule = MarkScheduled(now);
        }

        NotifyAndSchedule(mustSchedule);
    }

    /// <summary>Expires batches, requeues those that an old leader has not acknowledged, and schedules those that are due.</summary>
    public PartitionHealth Sweep()
    {
        bool mustSchedule;
        PartitionHealth health;
        lock (_gate)
        {
            long now = _core.Now();
            _backoff.ObserveThrottle(_sent.IsAnyInFlight ? _sent.InFlightSender : _isScheduled ? _owner : null);
            ExpireBatches(now);
            long waitedTicks = _sent.TicksWithoutResponse(now);
            NodeSender? stuck = waitedTicks > _core.StreamTimeoutTicks ? _sent.InFlightSender : null;
            NodeSender? unresponsive = waitedTicks > _core.LeaderCheckTicks ? _sent.InFlightSender : UnresponsiveOwner(now);
            _sent.RequeueIfLeaderMoved(now);
            mustSchedule = AfterResponse();
            bool hasWork = !_notifier.IsEmpty;
            health = new PartitionHealth(hasWork, hasWork && (_backoff.LeaderMayBeStale || unresponsive is not null), unresponsive, stuck);
        }

        NotifyAndSchedule(mustSchedule);
        return health;
    }

    /// <summary>Fails the expired batches, or all of them if an error is given or the partition is quarantined and has no leader.</summary>
    private void ExpireBatches(long now, LogBrokerException? error = null)
    {
        bool isUnavailable = !_sent.IsAnyInFlight
            && _backoff.LastError is { Reason: ErrorCode.PartitionQuarantined }
            && _core.Metadata.LeaderOf(Topic, Partition) is null;
        foreach (OutgoingBatch batch in _notifier)
        {
            if (!isUnavailable && error is null && now - TimeoutStart(batch) < _core.DeliveryTicks)
            {
                break;
            }

            if (!batch.IsCompleted)
            {
                batch.LastError = error ?? batch.LastError;
                _unsent.Remove(batch);
                _sent.Expire(batch, _owner);
            }
        }
    }

    /// <summary>Fails the waiting batches on an authentication or authorization error. Later ones try again.</summary>
    private void FailIfUnauthorized(LogBrokerException why)
    {
        if (why.Reason is ErrorCode.Unauthenticated or ErrorCode.NotAuthorized && !_sent.IsAnyInFlight)
        {
            ExpireBatches(_core.Now(), why);
        }
    }

    /// <summary>The owner, if it has not taken a batch for a long time, because its server hangs.</summary>
    private NodeSender? UnresponsiveOwner(long now)
    {
        if (!_isScheduled)
        {
            _scheduledSince = 0;
            return null;
        }

        if (_scheduledSince == 0)
        {
            _scheduledSince = now;
        }

        return now - Math.Max(_scheduledSince, _owner?.ThrottledUntil ?? 0) > _core.LeaderCheckTicks ? _owner : null;
    }

    private bool AfterResponse()
    {
        _sent.EndDraining();
        return MarkScheduled(_core.Now());
    }

    private void NotifyAndSchedule(bool mustSchedule)
    {
        _notifier.NotifyCompleted();
        if (mustSchedule)
        {
            _core.Routes.Schedule(this);
        }
    }

    /// <summary>True when the caller must schedule it, which it then does outside the lock.</summary>
    private bool MarkScheduled(long now)
    {
        if (_isScheduled || !CanSend(now))
        {
            return false;
        }

        _isScheduled = true;
        return true;
    }

    private bool CanSend(long now)
    {
        if (_sequence.IsAwaitingIdentity || !_sent.CanSend || _backoff.IsWaiting(now))
        {
            return false;
        }

        return _sent.HasBatchToResend
            || (_sent.CanSendNew
                && (_unsent.HasSealed || (_unsent.HasOpen && (!_sent.IsAnyInFlight || _unsent.IsOpenDue(now)))));
    }
}
