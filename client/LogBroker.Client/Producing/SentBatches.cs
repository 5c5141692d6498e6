using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The batches of a partition that were sent and have not completed: in flight, or waiting to be resent. It interprets their responses.
/// Guarded by the lock of <see cref="PartitionQueue"/>.
/// </summary>
internal sealed class SentBatches(
    ProducerCore core, TopicQueue topic, int partition, BatchNotifier order, BatchSequence sequence, SendBackoff trouble)
{
    private readonly BatchFailures _failures = new(core, topic.Name, partition);

    /// <summary>Sent and unacknowledged, in order.</summary>
    private readonly List<ProducerBatch> _inFlight = [];

    /// <summary>Waiting to be resent, in order.</summary>
    private readonly List<ProducerBatch> _resend = [];

    /// <summary>The epoch of the leader that <see cref="Via"/> sent to.</summary>
    private int _viaEpoch;

    /// <summary>The previous send time of the batch that was taken last; 0 for never.</summary>
    private long _takenSentAt;
    private long _places;

    /// <summary>True when nothing more is sent until all in flight have ended.</summary>
    private bool _isDraining;

    /// <summary>True while a rejected batch waits in <see cref="_resend"/> for those in flight to end.</summary>
    private bool _hasRefusal;

    /// <summary>The sender of the batches in flight.</summary>
    public NodeSender? Via { get; private set; }

    public bool IsAnyInFlight => _inFlight.Count > 0;

    /// <summary>True when a batch waits to be sent again. It goes before all that were never sent.</summary>
    public bool HasToResend => _resend.Count > 0;

    /// <summary>True when another batch may be in flight.</summary>
    public bool CanSend => _inFlight.Count == 0 || (!_isDraining && _inFlight.Count < core.BatchesInFlightMax);

    /// <summary>
    /// True if a batch may be sent for the first time. The broker remembers five batches for deduplication, and no batch may be sent that
    /// would push an unacknowledged one out of that window.
    /// </summary>
    public bool CanSendNew => _inFlight.Count == 0 || _places + 1 - _inFlight[0].Place < core.BatchesInFlightMax;

    /// <summary>For how long the oldest batch in flight has had no response and no quota to wait for, in ticks; 0 for none.</summary>
    public long SilentTicks(long now) => _inFlight.Count > 0 ? now - Math.Max(_inFlight[0].SentAt, Via!.ThrottledUntil) : 0;

    /// <summary>Drains the batches in flight on another stream, because the next batch could overtake them.</summary>
    public void KeepOrder(NodeSender sender) => _isDraining |= _inFlight.Count > 0 && Via != sender;

    /// <summary>Prepares the sequence for the next batch, or returns the identity that it needs first.</summary>
    public TakeOutcome PrepareSequence() => sequence.Prepare(_resend);

    /// <summary>Takes out the first batch to be sent again; there must be one.</summary>
    public ProducerBatch TakeToResend()
    {
        ProducerBatch batch = _resend[0];
        _resend.RemoveAt(0);
        return batch;
    }

    /// <summary>Marks a batch as in flight. On its first send it gets its send order and sequence number.</summary>
    public void Add(ProducerBatch batch, NodeSender sender, int leaderEpoch, long now)
    {
        if (batch.Attempts == 0)
        {
            batch.Place = ++_places;
            core.Reports.OnFirstSent();
        }

        if (batch.Sequence < 0 && core.IsIdempotent)
        {
            sequence.Number(batch);
        }

        batch.Attempts++;
        _takenSentAt = batch.SentAt;
        batch.SentAt = now;
        batch.Server = sender.Server;
        batch.AddReference();
        _inFlight.Add(batch);
        Via = sender;
        _viaEpoch = leaderEpoch;
    }

    /// <summary>Marks an attempt as responded to. False if it is stale: the batch was taken back, resent or completed.</summary>
    public bool TakeInFlight(ProducerBatch batch, int attempt) => batch.Attempts == attempt && _inFlight.Remove(batch);

    /// <summary>Completes, retries, splits or fails a batch that the broker rejected.</summary>
    public void OnError(ProducerBatch batch, LogBrokerException error)
    {
        batch.LastError = error;
        if (RecordRejection.Of(batch, error) is { } refusal)
        {
            Regroup(batch, refusal);
            return;
        }

        switch (error.Reason)
        {
            case ErrorCode.DuplicateSequence:
                batch.End(new ProduceAckView(0, null, -1, 0, Protocol.V1.Durability.Unspecified, true, -1));
                break;
            case ErrorCode.UnknownProducer or ErrorCode.OutOfOrderSequence when core.IsIdempotent && !batch.MayBeWritten:
                Repair(SequenceRepair.NextEpoch, batch);
                Requeue(batch, error, isCause: true);
                break;
            case ErrorCode.UnknownProducer or ErrorCode.Internal:
                Fail(batch, _failures.Unknown(batch, error), SequenceRepair.NextEpoch);
                break;
            case ErrorCode.OutOfOrderSequence or ErrorCode.SequenceReuse:
                Fail(batch, _failures.AboutOrUnknown(batch, error), SequenceRepair.NextEpoch);
                break;
            case ErrorCode.ProducerFenced:
                Fail(batch, _failures.AboutOrUnknown(batch, error), SequenceRepair.NextEpoch);
                core.Fence(error);
                break;
            case ErrorCode.OffsetMismatch or ErrorCode.KeyVersionMismatch when core.IsIdempotent:
                // The broker checks for duplicates before it checks conditions, so an earlier attempt was not written either.
                Fail(batch, _failures.About(batch, error), SequenceRepair.Renumber);
                break;
            case ErrorCode.OutcomeUnknown:
                // Typically sent by a leader that steps down.
                TakeBack(batch, error);
                break;
            case ErrorCode.EarlierBatchFailed:
                // If no earlier batch is waiting to be resent, this one has to start the backoff.
                Requeue(batch, error, isCause: _resend.Count == 0);
                break;
            default:
                if (error.IsRetriable)
                {
                    // A leader starts a new epoch when it changes the voter set. Once that epoch is known, no backoff is needed.
                    bool isOutdated = IsAboutLeader(error.Reason) && core.Metadata.LeaderOf(topic.Name, partition)?.Epoch > _viaEpoch;
                    trouble.DoubtsLeader |= IsAboutLeader(error.Reason) && !isOutdated && !IsLedElsewhere(batch.Server);
                    Requeue(batch, error, isCause: !isOutdated);
                }
                else
                {
                    SequenceRepair repair = batch.MayBeWritten ? SequenceRepair.NextEpoch : SequenceRepair.Renumber;
                    Fail(batch, _failures.AboutOrUnknown(batch, error), repair);
                }

                break;
        }
    }

    /// <summary>Takes back a batch with an unknown outcome. It is resent only if the producer is idempotent.</summary>
    public void TakeBack(ProducerBatch batch, LogBrokerException error)
    {
        batch.LastError = error;
        batch.MayBeWritten = true;
        trouble.DoubtsLeader |= !IsLedElsewhere(batch.Server);
        if (core.IsIdempotent)
        {
            Requeue(batch, error, isCause: error.Reason == ErrorCode.OutcomeUnknown || _resend.Count == 0);
        }
        else
        {
            batch.End(_failures.Unknown(batch, error));
        }
    }

    /// <summary>
    /// Takes back a batch that could not be sent. It is always the one that was taken last: its sender takes no other in between, and no
    /// other sender does while it is in flight.
    /// </summary>
    public void TakeBackUnsent(ProducerBatch batch, LogBrokerException error)
    {
        batch.SentAt = _takenSentAt;
        batch.LastError = error;
        Requeue(batch, error, isCause: _resend.Count == 0);
    }

    /// <summary>
    /// Takes back the batches in flight if they have had no response for a while and another node leads in a later epoch.
    /// </summary>
    public void LeaveSilentLeader(long now)
    {
        if (_inFlight.Count == 0
            || now - _inFlight[0].SentAt <= core.PatienceTicks
            || core.Metadata.LeaderOf(topic.Name, partition) is not { } leader
            || leader.Epoch <= _viaEpoch
            || !IsLedElsewhere(Via!.Server))
        {
            return;
        }

        var why = new ServerUnreachableException($"{Via.Server} does not respond and {leader.Server} leads now") { Endpoint = Via.Server };
        ProducerBatch[] unanswered = [.. _inFlight];
        _inFlight.Clear();
        LogEvents.LeaderLeft(core.Log, topic.Name, partition, Via.Server, leader.Server, unanswered.Length);
        foreach (ProducerBatch batch in unanswered)
        {
            TakeBack(batch, why);
        }

        trouble.DoubtsLeader = false;
        EndDraining();
    }

    /// <summary>Once nothing is in flight, replaces the rejected batches and lets sending resume.</summary>
    public void EndDraining()
    {
        if (_inFlight.Count == 0)
        {
            _isDraining = false;
            ReplaceRefused();
        }
    }

    /// <summary>
    /// Renumbers the batches to resend for a new producer id or epoch. Batches that may have been written fail, because the broker could no
    /// longer deduplicate them.
    /// </summary>
    public void Adopt(ProducerIdentity identity)
    {
        Invariant.Require(sequence.IsAdopting && _inFlight.Count == 0);
        if (!sequence.Adopt(identity))
        {
            return;
        }

        foreach (ProducerBatch batch in _resend)
        {
            if (batch.MayBeWritten)
            {
                batch.End(_failures.Unknown(batch, batch.LastError));
            }
        }

        _resend.RemoveAll(static b => b.IsEnded);
        _resend.ForEach(sequence.Number);
    }

    /// <summary>Fails a batch, sent or not, whose delivery timeout has expired.</summary>
    public void Expire(ProducerBatch batch, NodeSender? owner)
    {
        bool wasInFlight = _inFlight.Remove(batch);
        _resend.Remove(batch);
        if (sequence.IsAdopting)
        {
            trouble.LastError = core.Identities.Trouble ?? trouble.LastError;
        }

        if (batch.Attempts == 0)
        {
            batch.End(NotWrittenInTime(batch, trouble.LastError, owner));
        }
        else if (wasInFlight || batch.MayBeWritten)
        {
            // Record the cause now, because later batches that expire next will find nothing in flight.
            trouble.LastError ??= Silence(batch.Server!);
            Fail(batch, _failures.Unknown(batch, batch.LastError), SequenceRepair.NextEpoch);
        }
        else
        {
            LogBrokerException? met = batch.SentAt == 0 ? trouble.LastError : batch.LastError;
            Fail(batch, NotWrittenInTime(batch, met, owner), SequenceRepair.Renumber);
        }
    }

    /// <summary>Fails all batches of the partition, including those that were never sent.</summary>
    public void Close(LogBrokerException error)
    {
        foreach (ProducerBatch batch in order)
        {
            if (!batch.IsEnded)
            {
                batch.End(_inFlight.Contains(batch) ? _failures.Unknown(batch, error) : _failures.AboutOrUnknown(batch, error));
            }
        }

        _inFlight.Clear();
        _resend.Clear();
    }

    private static bool IsAboutLeader(ErrorCode reason) =>
        reason is ErrorCode.NotLeader or ErrorCode.FencedEpoch or ErrorCode.UnknownEpoch or ErrorCode.ShuttingDown;

    private bool IsLedElsewhere(string? server) =>
        server is not null
        && core.Metadata.LeaderOf(topic.Name, partition) is { } leader
        && !string.Equals(leader.Server, server, StringComparison.OrdinalIgnoreCase);

    private void Fail(ProducerBatch batch, LogBrokerException failure, SequenceRepair repair)
    {
        batch.End(failure);
        if (core.IsIdempotent)
        {
            Repair(repair, batch);
        }
    }

    private void Repair(SequenceRepair repair, ProducerBatch hole)
    {
        sequence.Repair(repair, hole);
        _isDraining = true;
    }

    /// <summary>Queues a batch for resending, in order. Of several rejected batches only the first starts a backoff.</summary>
    private void Requeue(ProducerBatch batch, LogBrokerException error, bool isCause)
    {
        int place = _resend.Count;
        while (place > 0 && batch.Place < _resend[place - 1].Place)
        {
            place--;
        }

        _resend.Insert(place, batch);
        _isDraining = true;
        trouble.LastError = error;
        if (isCause && !IsLedElsewhere(batch.Server))
        {
            trouble.Delay(error.RetryAfter);
            LogEvents.BatchRefused(core.Log, topic.Name, partition, batch.Records, trouble.WaitMs, error.Message);
        }

        if (Telemetry.BatchesResent.Enabled)
        {
            Telemetry.Report(core.Log, batch, static b => Telemetry.BatchesResent.Add(
                1, Telemetry.Tags("send", "send", b.Owner.Topic, b.Owner.Partition, b.Server)));
        }
    }

    private LogBrokerException NotWrittenInTime(ProducerBatch batch, LogBrokerException? met, NodeSender? owner) =>
        _failures.NotWrittenInTime(batch, met, met?.Message ?? Obstacle(owner));

    /// <summary>Describes what blocks the partition when there was no error.</summary>
    private string Obstacle(NodeSender? owner) =>
        sequence.IsAdopting ? "no controller has given the producer an id"
        : _inFlight.Count > 0 ? Silence(Via!.Server).Message
        : owner is not null ? $"{owner.Server} accepts no batches"
        : "its leader is not known";

    private static ServerUnreachableException Silence(string server) =>
        new($"{server} has not acknowledged an earlier batch") { Endpoint = server };

    /// <summary>
    /// Marks a batch to be rebuilt without its rejected records, so that only they fail. The others keep their order, and they and all
    /// later records get new sequence numbers.
    /// </summary>
    private void Regroup(ProducerBatch batch, RecordRejection refusal)
    {
        batch.Refusal = refusal;
        _hasRefusal = true;
        if (RecordRejection.BatchBytesMaxOf(refusal.Error) is { } bytesMax)
        {
            topic.LowerMessageBytesMax(bytesMax);
        }

        Requeue(batch, refusal.Error, isCause: false);
    }

    /// <summary>Replaces the rejected batches. Nothing is in flight, so every sent, incomplete batch is waiting to be resent.</summary>
    private void ReplaceRefused()
    {
        if (!_hasRefusal)
        {
            return;
        }

        _hasRefusal = false;
        int first = _resend.FindIndex(static b => b.Refusal is not null);
        if (first < 0)
        {
            return;
        }

        // The sequences of the first one were never written, so neither was anything after it.
        List<ProducerBatch> later = _resend[first..];
        bool hadCopies = later.Exists(static b => b.MayBeWritten);
        later.ForEach(static b => b.MayBeWritten = false);
        if (core.IsIdempotent)
        {
            // A new epoch fences the copies that a lost stream may still deliver.
            Repair(hadCopies ? SequenceRepair.NextEpoch : SequenceRepair.Renumber, later[0]);
        }

        Dictionary<ProducerBatch, BatchSplit> divisions = later
            .Where(static b => b.Refusal is not null)
            .ToDictionary(static b => b, b => new BatchSplit(core, b));
        _resend.RemoveRange(first, later.Count);
        _resend.AddRange(later
            .SelectMany(b => divisions.TryGetValue(b, out BatchSplit? d) ? d.Parts : [b])
            .Where(static b => !b.IsEnded));
        long place = 0;
        foreach (ProducerBatch batch in _resend)
        {
            batch.Place = place = Math.Max(batch.Place, place + 1);
        }

        _places = Math.Max(_places, place);
        order.Replace(divisions);
        foreach (ProducerBatch refused in divisions.Keys)
        {
            core.Batches.Drop(refused);
        }
    }
}
