using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The batches of one partition, in order: open, sealed, in flight, answered.</summary>
/// <remarks>
/// Order and exactly-once delivery depend on these rules:
/// <list type="bullet">
/// <item>A batch gets its sequence number when it is first sent.</item>
/// <item>At most five batches are in flight, all over one stream. The broker remembers five, and no batch is sent that would push an
/// unanswered one out of that memory.</item>
/// <item>After a refusal or a lost stream nothing is sent until every batch in flight has ended. Then they are sent again in order, from
/// the first unanswered one, with their old sequence numbers, which the broker recognises.</item>
/// <item>When a batch fails for good, the sequence has a gap. If the batch was certainly not written, the later ones are numbered anew. If
/// it may have been written, they get a new producer epoch, and those that may have been written themselves fail as unknown.</item>
/// <item>A batch that is refused for some of its records is rebuilt without them, and the sequence continues from there.</item>
/// <item>One sender at a time has the partition: that of its leader. When another node leads, batches that the old leader does not answer
/// are taken back and sent to the new one. Whatever the old leader still answers is ignored. If it still writes copies, they have the same
/// sequence numbers, which the broker recognises, or an epoch that is over.</item>
/// </list>
/// One lock guards the state, that of the parts included. Listeners are called outside it, by one thread at a time, in order.
/// </remarks>
internal sealed class PartitionQueue
{
    /// <summary>
    /// Used instead of the time where reading the clock would cost too much. Linger and waits are then left to the next sweep.
    /// </summary>
    private const long TimeNotAsked = -1;

    private readonly ProducerCore _core;
    private readonly TopicQueue _topic;
    private readonly Lock _gate = new();
    private readonly BatchAnnouncer _order;
    private readonly BatchSequence _sequence = new();
    private readonly SendingTrouble _trouble;
    private readonly UnsentBatches _unsent;
    private readonly SentBatches _sent;

    /// <summary>The sender that is to come and take; no other may.</summary>
    private NodeSender? _owner;
    private bool _isScheduled;

    /// <summary>The time at which a sweep first found it scheduled but not served; 0 for never.</summary>
    private long _scheduledSince;
    private bool _isClosed;

    public PartitionQueue(ProducerCore core, TopicQueue topic, int partition)
    {
        _core = core;
        _topic = topic;
        Partition = partition;
        _order = new BatchAnnouncer(core, _gate);
        _trouble = new SendingTrouble(core);
        _unsent = new UnsentBatches(core, topic, this, _order);
        _sent = new SentBatches(core, topic, partition, _order, _sequence, _trouble);
    }

    public string Topic => _topic.Name;

    public int Partition { get; }

    /// <summary>True while anything is unfinished.</summary>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return !_order.IsEmpty;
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

    /// <summary>See <see cref="SendingTrouble.TimeoutStart"/>. Needs no lock.</summary>
    public long TimeoutStart(ProducerBatch batch) => _trouble.TimeoutStart(batch);

    /// <summary>Appends a record to the open batch.</summary>
    /// <param name="record">The record.</param>
    /// <param name="timestampMs">Its time.</param>
    /// <param name="delivery">Who listens.</param>
    /// <param name="handedAt">When it was handed over, a timestamp of the clock; <see cref="long.MaxValue"/> for just now.</param>
    /// <param name="grantedBytes">Memory that the caller has taken for it already; what is not needed is given back.</param>
    /// <param name="neededBytes">What to take when there was no memory, or the size of a record that is too large.</param>
    public AppendOutcome Append(
        in ProducerRecord record, long timestampMs, in Delivery delivery, long handedAt, long grantedBytes, out long neededBytes)
    {
        bool mustSchedule;
        AppendOutcome outcome;
        try
        {
            lock (_gate)
            {
                neededBytes = 0;
                outcome = _isClosed
                    ? AppendOutcome.Closed
                    : _unsent.Append(record, timestampMs, delivery, handedAt, ref grantedBytes, out neededBytes);
                mustSchedule = outcome == AppendOutcome.Done && MarkScheduled(TimeNotAsked);
            }
        }
        finally
        {
            if (grantedBytes > 0)
            {
                _core.Memory.Give(grantedBytes);
            }
        }

        if (mustSchedule)
        {
            _core.Routes.Schedule(this, maySendInline: record.Value is not { Length: > NodeSender.InlineBytesMax });
        }

        return outcome;
    }

    /// <summary>Sends all records now. The task completes when all of them have ended; null when there are none.</summary>
    public Task? Flush()
    {
        bool mustSchedule;
        Task? ended;
        lock (_gate)
        {
            if (_order.Last is not { } last)
            {
                return null;
            }

            ended = last.EndedAsync();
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
    public void Hurry()
    {
        bool mustSchedule;
        lock (_gate)
        {
            _unsent.SealOpen();
            mustSchedule = MarkScheduled(_core.Now());
        }

        Finish(mustSchedule);
    }

    /// <summary>Ends everything, and takes no more: the producer, or the partition, is gone.</summary>
    public void Close(LogBrokerException error)
    {
        lock (_gate)
        {
            _isClosed = true;
            _sent.Close(error);
            _unsent.Clear();
        }

        _order.Announce();
    }

    /// <summary>The scheduled partition is about to be handed to a sender.</summary>
    public void AssignTo(NodeSender sender)
    {
        lock (_gate)
        {
            _owner = sender;
        }
    }

    /// <summary>True while a sender is the one to take from it.</summary>
    public bool IsOwnedBy(NodeSender sender)
    {
        lock (_gate)
        {
            return _isScheduled && _owner == sender;
        }
    }

    /// <summary>Called by the sender that has the partition scheduled; any other gets nothing.</summary>
    /// <param name="sender">That sender.</param>
    /// <param name="leaderEpoch">The epoch of the leader that it sends to.</param>
    /// <param name="batch">The batch to send, with a reference that the sender drops.</param>
    /// <param name="attempt">Which attempt of the batch it is: belongs to its answer.</param>
    /// <param name="hasMore">True when the sender should come again; the partition stays scheduled then.</param>
    public TakeOutcome TryTake(NodeSender sender, int leaderEpoch, out ProducerBatch? batch, out int attempt, out bool hasMore)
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
            _sent.KeepOrder(sender);
            if (!CanSend(now))
            {
                _isScheduled = false;
                return TakeOutcome.Nothing;
            }

            if (_core.IsIdempotent && _sent.PrepareSequence() is var preparation and not TakeOutcome.Batch)
            {
                _isScheduled = false;
                return preparation;
            }

            batch = _sent.HasToResend ? _sent.TakeToResend() : _unsent.Take();
            _sent.Add(batch, sender, leaderEpoch, now);
            attempt = batch.Attempts;
            hasMore = CanSend(now);
            _isScheduled = hasMore;
            return TakeOutcome.Batch;
        }
    }

    /// <summary>Pauses the partition for some time, because nobody leads it or its leader cannot be reached.</summary>
    /// <param name="sender">Who says so, or null when no sender is known; one that does not have the partition any more is ignored.</param>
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
            _trouble.LastError = why;
            _trouble.DoubtsLeader = true;
            _trouble.Delay(why.RetryAfter);
            EndIfForbidden(why);
        }

        _order.Announce();
    }

    /// <summary>Uses this producer id and epoch from now on, because <see cref="TryTake"/> asked for one.</summary>
    public void Adopt(ProducerIdentity identity)
    {
        bool mustSchedule;
        lock (_gate)
        {
            _sent.Adopt(identity);
            mustSchedule = MarkScheduled(_core.Now());
        }

        Finish(mustSchedule);
    }

    /// <summary>There is no identity to be had now.</summary>
    public void FailToAdopt(LogBrokerException why)
    {
        lock (_gate)
        {
            _sequence.FailToAdopt();
            _trouble.LastError = why;
            _trouble.Delay(why.RetryAfter);
            EndIfForbidden(why);
        }

        _order.Announce();
    }

    /// <summary>The broker wrote it.</summary>
    public void OnAck(ProducerBatch batch, int attempt, in ProduceAckView ack)
    {
        bool mustSchedule;
        lock (_gate)
        {
            if (!_sent.TakeAnswered(batch, attempt))
            {
                return;
            }

            batch.End(ack);
            _trouble.LastError = null;
            _trouble.BeginAgain();
            mustSchedule = AfterAnswer();
        }

        Finish(mustSchedule);
    }

    /// <summary>The broker answered with an error.</summary>
    public void OnRefused(ProducerBatch batch, int attempt, LogBrokerException error)
    {
        // First, so that the batch need not wait when the broker says who leads.
        _core.Metadata.TakeHint(Topic, Partition, error);
        bool mustSchedule;
        bool mustAsk;
        lock (_gate)
        {
            if (!_sent.TakeAnswered(batch, attempt))
            {
                return;
            }

            _sent.Judge(batch, error);
            mustSchedule = AfterAnswer();
            mustAsk = _trouble.DoubtsLeader;
        }

        Finish(mustSchedule);
        if (mustAsk)
        {
            _core.Routes.AskForLeader(_topic);
        }
    }

    /// <summary>The stream ended before there was an answer.</summary>
    public void OnLost(ProducerBatch batch, int attempt, LogBrokerException error)
    {
        bool mustSchedule;
        lock (_gate)
        {
            if (!_sent.TakeAnswered(batch, attempt))
            {
                return;
            }

            _sent.TakeBack(batch, error);
            mustSchedule = AfterAnswer();
        }

        Finish(mustSchedule);
    }

    /// <summary>It could not even be sent.</summary>
    public void OnUnsent(ProducerBatch batch, int attempt, LogBrokerException error)
    {
        bool mustSchedule;
        lock (_gate)
        {
            if (!_sent.TakeAnswered(batch, attempt))
            {
                return;
            }

            _sent.TakeBackUnsent(batch, error);
            mustSchedule = AfterAnswer();
        }

        Finish(mustSchedule);
    }

    /// <summary>Sends what waits to the new leader: another node, or the same in a later epoch.</summary>
    public void FollowLeader()
    {
        bool mustSchedule;
        lock (_gate)
        {
            long now = _core.Now();
            _trouble.BeginAgain();
            _sent.LeaveSilentLeader(now);

            // Whoever has it finds that it is not his any more.
            _isScheduled = false;
            _scheduledSince = 0;
            mustSchedule = MarkScheduled(now);
        }

        Finish(mustSchedule);
    }

    /// <summary>
    /// Does what is due. It ends batches whose time is over, takes back batches that an old leader does not answer, and schedules batches
    /// that have waited long enough.
    /// </summary>
    public PartitionHealth Sweep()
    {
        bool mustSchedule;
        PartitionHealth health;
        lock (_gate)
        {
            long now = _core.Now();
            _trouble.ObserveThrottle(_sent.IsAnyInFlight ? _sent.Via : _isScheduled ? _owner : null);
            ExpireBatches(now);
            long silentTicks = _sent.SilentTicks(now);
            NodeSender? stuck = silentTicks > _core.SilenceTicks ? _sent.Via : null;
            NodeSender? silent = silentTicks > _core.PatienceTicks ? _sent.Via : SilentOwner(now);
            _sent.LeaveSilentLeader(now);
            mustSchedule = AfterAnswer();
            bool hasWork = !_order.IsEmpty;
            health = new PartitionHealth(hasWork, hasWork && (_trouble.DoubtsLeader || silent is not null), silent, stuck);
        }

        Finish(mustSchedule);
        return health;
    }

    /// <summary>Ends batches whose time is over, and all after a refusal or when the partition is quarantined and has no leader.</summary>
    private void ExpireBatches(long now, LogBrokerException? refusal = null)
    {
        bool isHopeless = !_sent.IsAnyInFlight
            && _trouble.LastError is { Reason: ErrorCode.PartitionQuarantined }
            && _core.Metadata.LeaderOf(Topic, Partition) is null;
        foreach (ProducerBatch batch in _order)
        {
            if (!isHopeless && refusal is null && now - TimeoutStart(batch) < _core.DeliveryTicks)
            {
                break;
            }

            if (!batch.IsEnded)
            {
                batch.LastError = refusal ?? batch.LastError;
                _unsent.Remove(batch);
                _sent.Expire(batch, _owner);
            }
        }
    }

    /// <summary>Ends the batches that wait when the producer is not let in. Later ones try again.</summary>
    private void EndIfForbidden(LogBrokerException why)
    {
        if (why.Reason is ErrorCode.Unauthenticated or ErrorCode.NotAuthorized && !_sent.IsAnyInFlight)
        {
            ExpireBatches(_core.Now(), why);
        }
    }

    /// <summary>The sender that has not come for a long time, because its server hangs.</summary>
    private NodeSender? SilentOwner(long now)
    {
        if (!_isScheduled)
        {
            _scheduledSince = 0;
            return null;
        }

        _scheduledSince = _scheduledSince == 0 ? now : _scheduledSince;
        return now - Math.Max(_scheduledSince, _owner?.ThrottledUntil ?? 0) > _core.PatienceTicks ? _owner : null;
    }

    private bool AfterAnswer()
    {
        _sent.EndDraining();
        return MarkScheduled(_core.Now());
    }

    private void Finish(bool mustSchedule)
    {
        _order.Announce();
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
        if (_sequence.IsAdopting || !_sent.HasRoom || _trouble.IsWaiting(now))
        {
            return false;
        }

        return _sent.HasToResend
            || (_sent.HasRoomForNew
                && (_unsent.HasSealed || (_unsent.HasOpen && (!_sent.IsAnyInFlight || _unsent.IsOpenDue(now)))));
    }
}
