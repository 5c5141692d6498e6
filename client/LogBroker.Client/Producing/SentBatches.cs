using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The batches of a partition that were sent and have not completed: in flight, or waiting to be resent. It interprets their responses.
/// Guarded by the lock of <see cref="PartitionQueue"/>.
/// </summary>
internal sealed class SentBatches(
    ProducerCore core, TopicQueue topic, int partition, BatchNotifier notifier, BatchSequence sequence, SendBackoff backoff)
{
    private readonly BatchFailures _failures = new(core, topic.Name, partition);

    /// <summary>Sent and unacknowledged, in order.</summary>
    private readonly List<OutgoingBatch> _inFlight = [];

    /// <summary>Waiting to be resent, in order.</summary>
    private readonly List<OutgoingBatch> _resend = [];

    /// <summary>The epoch of the leader that <see cref="InFlightSender"/> sent to.</summary>
    private int _inFlightEpoch;

    /// <summary>The previous send time of the batch that was taken last; 0 for never.</summary>
    private long _previousSentAt;
    private long _lastSendOrder;

    /// <summary>True when nothing more is sent until all in flight have ended.</summary>
    private bool _isDraining;

    /// <summary>True while a rejected batch waits in <see cref="_resend"/> for those in flight to end.</summary>
    private bool _hasRejection;

    /// <summary>The sender of the batches in flight.</summary>
    public NodeSender? InFlightSender { get; private set; }

    public bool IsAnyInFlight => _inFlight.Count > 0;

    /// <summary>True when a batch waits to be sent again. It goes before all that were never sent.</summary>
    public bool HasBatchToResend => _resend.Count > 0;

    /// <summary>True when another batch may be in flight.</summary>
    public bool CanSend => _inFlight.Count == 0 || (!_isDraining && _inFlight.Count < core.BatchesInFlightMax);

    /// <summary>
    /// True if a batch may be sent for the first time. The broker remembers five batches for deduplication, and no batch may be sent that
    /// would push an unacknowledged one out of that window.
    /// </summary>
    public bool CanSendNew => _inFlight.Count == 0 || _lastSendOrder + 1 - _inFlight[0].SendOrder < core.BatchesInFlightMax;

    /// <summary>The ticks that the oldest batch in flight has waited since its send or the last throttle; 0 if none is in flight.</summary>
    public long TicksWithoutResponse(long now) =>
        _inFlight.Count > 0 ? now - Math.Max(_inFlight[0].SentAt, InFlightSender!.ThrottledUntil) : 0;

    /// <summary>Drains the batches in flight on another stream, because the next batch could overtake them.</summary>
    public void DrainIfSenderChanged(NodeSender sender) => _isDraining |= _inFlight.Count > 0 && InFlightSender != sender;

    /// <summary>Prepares the sequence for the next batch, or returns the identity that it needs first.</summary>
    public TakeOutcome PrepareSequence()
    {
        if (core.TransactionalId is not null && sequence.Identity != core.TransactionIdentity)
        {
            sequence.SetProducerIdentity(core.TransactionIdentity);
        }

        return sequence.Prepare(_resend);
    }

    /// <summary>Takes out the first batch to be sent again; there must be one.</summary>
    public OutgoingBatch DequeueResend()
    {
        OutgoingBatch batch = _resend[0];
        _resend.RemoveAt(0);
        return batch;
    }

    /// <summary>Marks a batch as in flight. On its first send it gets its send order and sequence number.</summary>
    public void Add(OutgoingBatch batch, NodeSender sender, int leaderEpoch, long now)
    {
        if (batch.Attempts == 0)
        {
            batch.SendOrder = ++_lastSendOrder;
            core.Reports.OnFirstSent();
        }

        if (batch.Sequence < 0 && core.IsIdempotent)
        {
            sequence.AssignSequence(batch);
        }

        batch.Attempts++;
        _previousSentAt = batch.SentAt;
        batch.SentAt = now;
        batch.Server = sender.Server;
        batch.AddReference();
        _inFlight.Add(batch);
        InFlightSender = sender;
        _inFlightEpoch = leaderEpoch;
    }

    /// <summary>Removes a batch from those in flight. False if the attempt is stale: the batch was requeued, resent or completed.</summary>
    public bool TryRemoveInFlight(OutgoingBatch batch, int attempt) => batch.Attempts == attempt && _inFlight.Remove(batch);

    /// <summary>Completes, retries, splits or fails a batch that the broker rejected.</summary>
    public void OnError(OutgoingBatch batch, LogBrokerException error)
    {
        batch.LastError = error;
        if (RecordRejection.Of(batch, error) is { } rejection)
        {
            MarkForSplit(batch, rejection);
            return;
        }

        switch (error.Reason)
        {
            case ErrorCode.DuplicateSequence when batch.MayBeWritten: // otherwise another producer has this id, since a restore
                batch.Complete(new ProduceAckView(0, null, -1, 0, Protocol.V1.Durability.Unspecified, true, -1));
                break;
            case ErrorCode.UnknownProducer or ErrorCode.OutOfOrderSequence or ErrorCode.DuplicateSequence
                when core.IsIdempotent && !batch.MayBeWritten:
                Repair(SequenceRepair.NextEpoch, batch);
                Requeue(batch, error, startsBackoff: true);
                break;
            case ErrorCode.UnknownProducer or ErrorCode.Internal:
                Fail(batch, _failures.OutcomeUnknown(batch, error), SequenceRepair.NextEpoch);
                break;
            case ErrorCode.OutOfOrderSequence or ErrorCode.SequenceReuse:
                Fail(batch, _failures.RejectedOrUnknown(batch, error), SequenceRepair.NextEpoch);
                break;
            case ErrorCode.ProducerFenced:
                Fail(batch, _failures.RejectedOrUnknown(batch, error), SequenceRepair.NextEpoch);
                core.Fence(error);
                break;
            case ErrorCode.OffsetMismatch when HasPassed(batch.ExpectedOffset, error):
            case ErrorCode.KeyVersionMismatch when HasPassed(batch.ExpectedKeyVersion, error):
                // The broker checks for duplicates before it checks conditions, so no earlier attempt was written, and none can be now.
                Fail(batch, _failures.Rejected(batch, error), SequenceRepair.Renumber);
                break;
            case ErrorCode.OutcomeUnknown:
                // Typically sent by a leader that steps down.
                RequeueUnknown(batch, error);
                break;
            case ErrorCode.EarlierBatchFailed:
                // If no earlier batch is waiting to be resent, this one has to start the backoff.
                Requeue(batch, error, startsBackoff: _resend.Count == 0);
                break;
            default:
                if (error.IsRetriable)
                {
                    // A leader starts a new epoch when it changes the voter set. Once that epoch is known, no backoff is needed.
                    bool isOutdated = IsAboutLeader(error.Reason) && core.Metadata.LeaderOf(topic.Name, partition)?.Epoch > _inFlightEpoch;
                    backoff.LeaderMayBeStale |= IsAboutLeader(error.Reason) && !isOutdated && !IsLedElsewhere(batch.Server);
                    Requeue(batch, error, startsBackoff: !isOutdated);
                }
                else
                {
                    SequenceRepair repair = batch.MayBeWritten ? SequenceRepair.NextEpoch : SequenceRepair.Renumber;
                    Fail(batch, _failures.RejectedOrUnknown(batch, error), repair);
                }

                break;
        }
    }

    /// <summary>Requeues a batch with an unknown outcome, or fails it if the producer is not idempotent.</summary>
    public void RequeueUnknown(OutgoingBatch batch, LogBrokerException error)
    {
        batch.LastError = error;
        batch.MayBeWritten = true;
        backoff.LeaderMayBeStale |= !IsLedElsewhere(batch.Server);
        if (core.IsIdempotent)
        {
            Requeue(batch, error, startsBackoff: error.Reason == ErrorCode.OutcomeUnknown || _resend.Count == 0);
        }
        else
        {
            batch.Complete(_failures.OutcomeUnknown(batch, error));
        }
    }

    /// <summary>
    /// Requeues a batch that could not be sent. It is always the one that was taken last: its sender takes no other in between, and no
    /// other sender does while it is in flight.
    /// </summary>
    public void RequeueUnsent(OutgoingBatch batch, LogBrokerException error)
    {
        batch.SentAt = _previousSentAt;
        batch.LastError = error;
        Requeue(batch, error, startsBackoff: _resend.Count == 0);
    }

    /// <summary>Requeues the batches in flight if they have had no response for a while and another node leads in a later epoch.</summary>
    public void RequeueIfLeaderMoved(long now)
    {
        if (_inFlight.Count == 0
            || now - _inFlight[0].SentAt <= core.LeaderCheckTicks
            || core.Metadata.LeaderOf(topic.Name, partition) is not { } leader
            || leader.Epoch <= _inFlightEpoch
            || !IsLedElsewhere(InFlightSender!.Server))
        {
            return;
        }

        var why = new ServerUnreachableException(
            $"{InFlightSender.Server} does not respond and {leader.Server} leads now")
        { Endpoint = InFlightSender.Server };
        OutgoingBatch[] unacknowledged = [.. _inFlight];
        _inFlight.Clear();
        LogEvents.LeaderLeft(core.Log, topic.Name, partition, InFlightSender.Server, leader.Server, unacknowledged.Length);
        foreach (OutgoingBatch batch in unacknowledged)
        {
            RequeueUnknown(batch, why);
        }

        backoff.LeaderMayBeStale = false;
        EndDraining();
    }

    /// <summary>Once nothing is in flight, replaces the rejected batches and lets sending resume.</summary>
    public void EndDraining()
    {
        if (_inFlight.Count == 0)
        {
            _isDraining = false;
            SplitRejected();
        }
    }

    /// <summary>
    /// Renumbers the batches to resend for a new producer id or epoch. Batches that may have been written fail, because the broker could no
    /// longer deduplicate them.
    /// </summary>
    public void SetProducerIdentity(ProducerIdentity identity)
    {
        Invariant.Require(sequence.IsAwaitingIdentity && _inFlight.Count == 0);
        if (!sequence.SetProducerIdentity(identity))
        {
            return;
        }

        foreach (OutgoingBatch batch in _resend)
        {
            if (batch.MayBeWritten)
            {
                batch.Complete(_failures.OutcomeUnknown(batch, batch.LastError));
            }
        }

        _resend.RemoveAll(static b => b.IsCompleted);
        foreach (OutgoingBatch resent in _resend)
        {
            sequence.AssignSequence(resent);
        }
    }

    /// <summary>Fails a batch, sent or not, whose delivery timeout has expired.</summary>
    public void Expire(OutgoingBatch batch, NodeSender? owner)
    {
        bool wasInFlight = _inFlight.Remove(batch);
        _resend.Remove(batch);
        if (sequence.IsAwaitingIdentity)
        {
            backoff.LastError = core.Identities.ControllerError ?? backoff.LastError;
        }

        if (batch.Attempts == 0)
        {
            batch.Complete(NotWrittenInTime(batch, backoff.LastError, owner));
        }
        else if (wasInFlight || batch.MayBeWritten)
        {
            // Record the cause now, because later batches that expire next will find nothing in flight.
            backoff.LastError ??= NoAckError(batch.Server!);
            Fail(batch, _failures.OutcomeUnknown(batch, batch.LastError), SequenceRepair.NextEpoch);
        }
        else
        {
            LogBrokerException? lastError = batch.SentAt == 0 ? backoff.LastError : batch.LastError;
            Fail(batch, NotWrittenInTime(batch, lastError, owner), SequenceRepair.Renumber);
        }
    }

    /// <summary>Fails all batches of the partition, including those that were never sent.</summary>
    public void Close(LogBrokerException error)
    {
        foreach (OutgoingBatch batch in notifier)
        {
            if (!batch.IsCompleted)
            {
                batch.Complete(
                    _inFlight.Contains(batch) ? _failures.OutcomeUnknown(batch, error) : _failures.RejectedOrUnknown(batch, error));
            }
        }

        _inFlight.Clear();
        _resend.Clear();
    }

    /// <summary>
    /// True if a failed condition can never hold again, because offsets only grow. Any other may hold when an attempt without a response
    /// arrives late: the log may reach the offset, or the key may be deleted.
    /// </summary>
    private static bool HasPassed(long? expected, LogBrokerException mismatch) => expected >= 0
        && long.TryParse(mismatch.Details.GetValueOrDefault("actual"), CultureInfo.InvariantCulture, out long actual)
        && actual > expected;

    private static bool IsAboutLeader(ErrorCode reason) =>
        reason is ErrorCode.NotLeader or ErrorCode.FencedEpoch or ErrorCode.UnknownEpoch or ErrorCode.ShuttingDown;

    private bool IsLedElsewhere(string? server) =>
        server is not null
        && core.Metadata.LeaderOf(topic.Name, partition) is { } leader
        && !string.Equals(leader.Server, server, StringComparison.OrdinalIgnoreCase);

    private void Fail(OutgoingBatch batch, LogBrokerException failure, SequenceRepair repair)
    {
        batch.Complete(failure);
        if (core.IsIdempotent)
        {
            Repair(repair, batch);
        }
    }

    private void Repair(SequenceRepair repair, OutgoingBatch gap)
    {
        sequence.Repair(repair, gap);
        _isDraining = true;
    }

    /// <summary>Queues a batch for resending, in order. Of several rejected batches only the first starts a backoff.</summary>
    private void Requeue(OutgoingBatch batch, LogBrokerException error, bool startsBackoff)
    {
        int position = _resend.Count;
        while (position > 0 && batch.SendOrder < _resend[position - 1].SendOrder)
        {
            position--;
        }

        _resend.Insert(position, batch);
        _isDraining = true;
        backoff.LastError = error;
        if (startsBackoff && !IsLedElsewhere(batch.Server))
        {
            backoff.Delay(error.RetryAfter);
            LogEvents.BatchRefused(core.Log, topic.Name, partition, batch.Records, backoff.WaitMs, error.Message);
        }

        if (SdkTelemetry.BatchesResent.Enabled)
        {
            SdkTelemetry.Report(core.Log, batch, static b => SdkTelemetry.BatchesResent.Add(
                1, SdkTelemetry.Tags("send", "send", b.Owner.Topic, b.Owner.Partition, b.Server)));
        }
    }

    private LogBrokerException NotWrittenInTime(OutgoingBatch batch, LogBrokerException? lastError, NodeSender? owner) =>
        _failures.NotWrittenInTime(batch, lastError, lastError?.Message ?? DescribeBlocker(owner));

    /// <summary>Describes what blocks the partition when there was no error.</summary>
    private string DescribeBlocker(NodeSender? owner)
    {
        if (sequence.IsAwaitingIdentity)
        {
            return "no controller has given the producer an id";
        }

        if (_inFlight.Count > 0)
        {
            return NoAckError(InFlightSender!.Server).Message;
        }

        return owner is not null ? $"{owner.Server} accepts no batches" : "its leader is not known";
    }

    private static ServerUnreachableException NoAckError(string server) =>
        new($"{server} has not acknowledged an earlier batch") { Endpoint = server };

    /// <summary>
    /// Marks a batch to be rebuilt without its rejected records, so that only they fail. The others keep their order, and they and all
    /// later records get new sequence numbers.
    /// </summary>
    private void MarkForSplit(OutgoingBatch batch, RecordRejection rejection)
    {
        batch.Rejection = rejection;
        _hasRejection = true;
        if (RecordRejection.BatchBytesMaxOf(rejection.Error) is { } bytesMax)
        {
            topic.LowerMessageBytesMax(bytesMax);
        }

        Requeue(batch, rejection.Error, startsBackoff: false);
    }

    /// <summary>Replaces the rejected batches. Nothing is in flight, so every sent, incomplete batch is waiting to be resent.</summary>
    private void SplitRejected()
    {
        if (!_hasRejection)
        {
            return;
        }

        _hasRejection = false;
        int first = _resend.FindIndex(static b => b.Rejection is not null);
        if (first < 0)
        {
            return;
        }

        // The first rejected batch's sequence numbers were never written, so no later batch was written either.
        List<OutgoingBatch> later = _resend[first..];
        bool hadCopies = later.Exists(static b => b.MayBeWritten);
        foreach (OutgoingBatch next in later)
        {
            next.MayBeWritten = false;
        }

        if (core.IsIdempotent)
        {
            // A new epoch fences the copies that a lost stream may still deliver.
            Repair(hadCopies ? SequenceRepair.NextEpoch : SequenceRepair.Renumber, later[0]);
        }

        Dictionary<OutgoingBatch, BatchSplit> splits = later
            .Where(static b => b.Rejection is not null)
            .ToDictionary(static b => b, b => new BatchSplit(core, b));
        _resend.RemoveRange(first, later.Count);
        _resend.AddRange(later
            .SelectMany(b => splits.TryGetValue(b, out BatchSplit? d) ? d.Parts : [b])
            .Where(static b => !b.IsCompleted));
        long position = 0;
        foreach (OutgoingBatch batch in _resend)
        {
            batch.SendOrder = position = Math.Max(batch.SendOrder, position + 1);
        }

        _lastSendOrder = Math.Max(_lastSendOrder, position);
        notifier.Replace(splits);
        foreach (OutgoingBatch rejected in splits.Keys)
        {
            core.Batches.Release(rejected);
        }
    }
}
