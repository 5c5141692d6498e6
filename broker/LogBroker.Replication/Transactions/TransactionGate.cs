using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>Where a <see cref="TransactionGate"/> writes its markers: a partition's log, or a group coordinator's records.</summary>
public interface IMarkerLog
{
    /// <summary>Writes up to this position are committed. Positions rise in the order of the writes.</summary>
    long CommittedPosition { get; }

    /// <summary>
    /// Appends a marker before any later write, and calls back with its position. If that fails, the gate must be closed.
    /// </summary>
    void AppendMarker(ProducerId producer, Marker marker, Action<long> appended);

    /// <summary>
    /// Returns true if a transaction that wrote nothing here ends without a marker. Then it calls back like <see cref="AppendMarker"/>.
    /// </summary>
    bool TryOmitMarker(Action<long> omitted) => false;
}

/// <summary>
/// A partition's side of transactions, for as long as this replica leads. It lets a write pass only when the coordinator has admitted it
/// (T9 to T11), and appends each marker only to the transaction that it names (T12). It asks the coordinator about open transactions, so
/// that none hangs (T13). It stores nothing: a new leader starts from the transactions that are open in its log. Each producer's state
/// and its transitions are in <see cref="GateProducer"/>. Used only from the partition's loop. Rules: docs/internals/transactions.md.
/// </summary>
public sealed partial class TransactionGate(LocalNode self, PartitionId partition, IMarkerLog log, ITransactionRouter router)
{
    private const int ResendMs = 200;
    private const int HoldMsMax = 1_000;
    private const int OutcomeIntervalMs = 5_000;
    private const int IdleMsMax = 60_000;
    private const long HeldBytesMax = 128L * 1024 * 1024;

    /// <summary>Counted for each held write, so that their number is limited too.</summary>
    private const int HeldOverheadBytes = 1024;

    private readonly Dictionary<ProducerId, GateProducer> _producers = [];
    private long _lastRequestId = self.Settings.NewRandomNumber() >>> 2; // random, to differ from earlier leaders' ids
    private long _heldBytes;

    /// <summary>When <see cref="CheckTimers"/> is due, in monotonic time. Any thread.</summary>
    public long WakeAtMs { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = long.MaxValue;

    /// <summary>Adds a transaction that is open in the committed log when the leadership begins.</summary>
    public void AddOpen(ProducerId id, short epoch, EndLoss loss)
    {
        GateProducer producer = GetOrAddProducer(id);
        producer.Inherit(epoch, loss);
        AskOutcome(producer);
    }

    internal bool IsOpen(ProducerId id) => _producers.GetValueOrDefault(id) is { IsOpen: true };

    internal bool IsHolding(ProducerId id) => _producers.GetValueOrDefault(id) is { IsHolding: true };

    /// <summary>Returns the admission if a write may be appended now, an error if it never may, and null if it must be held.</summary>
    public Result<Admission?> Check(in TransactionalWrite write)
    {
        GateProducer producer = GetOrAddProducer(write.Producer);
        if (producer.IsHolding)
        {
            return (Admission?)null;
        }

        if (write.Epoch < producer.Floor.Epoch) // includes a negative epoch
        {
            return TransactionErrors.Fenced(write.Producer, write.Epoch, producer.Floor.Epoch);
        }

        if (producer.IsFencedAfterLoss && write.Epoch == producer.Floor.Epoch)
        {
            return TransactionErrors.FencedAfterLoss(write.Producer);
        }

        bool mixesEpochs = producer.HasOpenEpochBefore(write.Epoch); // T11
        return producer.IsAdmitted(write) && !mixesEpochs ? producer.Admission : null;
    }

    /// <summary>Holds a write back, after the producer's other held writes, for at most a second (T14).</summary>
    public void Hold(HeldWrite held)
    {
        GateProducer producer = GetOrAddProducer(held.Write.Producer);
        producer.Held.Add(held);
        _heldBytes += held.Bytes + HeldOverheadBytes;
        if (_heldBytes > HeldBytesMax)
        {
            Refuse(producer, $"more than {HeldBytesMax} bytes already wait for coordinators");
        }
        else if (producer.Held.Count == 1 && producer.Request is null)
        {
            BeginWaiting(producer, held.Write);
        }
    }

    /// <summary>Records that an admitted write was appended at a position.</summary>
    public void OnWritten(ProducerId id, long position)
    {
        GateProducer producer = _producers[id];
        if (!producer.IsOpen)
        {
            producer.AskOutcomeAtMs = StartTimer(OutcomeIntervalMs);
        }

        producer.Write(position);
    }

    public void Receive(NodeId from, TransactionMessage message)
    {
        GateProducer producer = GetOrAddProducer(message.Producer);
        switch (message)
        {
            case AdmissionResponse response when response.Id == producer.Request?.Id:
                OnAdmission(producer, producer.Request, response);
                break;
            case OutcomeResponse response when producer.IsOpen && response.Id == producer.OutcomeRequestId:
                OnOutcome(producer, from, response);
                break;
            case MarkerRequest request:
                OnMarker(producer, from, request);
                break;
        }
    }

    /// <summary>Repeats requests, refuses writes that have waited too long, and forgets idle producers.</summary>
    public void CheckTimers(long nowMs)
    {
        WakeAtMs = long.MaxValue;
        foreach (GateProducer producer in _producers.Values)
        {
            CheckRequest(producer, nowMs);
            if (producer.IsOpen && CheckTimer(producer.AskOutcomeAtMs, nowMs))
            {
                AskOutcome(producer);
            }

            bool isBusy = producer.IsOpen || producer.Unreported is not null || !producer.IsFloorCommitted(log.CommittedPosition);
            if (!isBusy && nowMs - producer.UsedAtMs > IdleMsMax)
            {
                _producers.Remove(producer.Id);
            }
        }

        WakeAtMs = _producers.Count == 0 ? long.MaxValue : Math.Clamp(WakeAtMs, nowMs + (ResendMs / 4), nowMs + IdleMsMax);
    }

    /// <summary>
    /// Fails all waiting writes, because the leadership has ended or a write has failed. The gate must not be used afterwards.
    /// </summary>
    public void Close()
    {
        foreach (GateProducer producer in _producers.Values)
        {
            Refuse(producer, "the partition's leader is changing");
        }

        WakeAtMs = long.MaxValue;
    }

    private GateProducer GetOrAddProducer(ProducerId id)
    {
        long nowMs = self.MonotonicMs;
        if (!_producers.TryGetValue(id, out GateProducer? producer))
        {
            producer = new GateProducer(id);
            _producers.Add(id, producer);
            WakeAt(nowMs + IdleMsMax);
        }

        producer.UsedAtMs = nowMs;
        return producer;
    }

    private void WakeAt(long atMs) => WakeAtMs = Math.Min(WakeAtMs, atMs);

    /// <summary>Returns the time at which the timer is due, and makes the gate wake then.</summary>
    private long StartTimer(int delayMs)
    {
        long dueMs = self.MonotonicMs + delayMs;
        WakeAt(dueMs);
        return dueMs;
    }

    /// <summary>Returns true if a running timer is due. It also counts the timer towards the gate's next wake-up.</summary>
    private bool CheckTimer(long dueMs, long nowMs)
    {
        WakeAt(dueMs);
        return nowMs >= dueMs;
    }

    /// <summary>Requests what a producer's first held write lacks: the marker of the previous epoch (T11), or an admission (T9).</summary>
    private void BeginWaiting(GateProducer producer, in TransactionalWrite write)
    {
        producer.DeadlineMs = StartTimer(HoldMsMax);
        if (producer.IsAdmitted(write))
        {
            AskOutcome(producer);
        }
        else
        {
            producer.RequestAdmission(partition, ++_lastRequestId, write);
            SendRequest(producer);
        }
    }

    private void SendRequest(GateProducer producer)
    {
        producer.ResendAtMs = StartTimer(ResendMs);
        router.Send(producer.Request!);
    }

    private void CheckRequest(GateProducer producer, long nowMs)
    {
        bool isRequesting = producer.Request is not null;
        if ((producer.IsHolding || isRequesting) && CheckTimer(producer.DeadlineMs, nowMs))
        {
            Refuse(producer, "its coordinator is unreachable, or its previous transaction has not ended in all partitions");
        }
        else if (isRequesting && CheckTimer(producer.ResendAtMs, nowMs))
        {
            SendRequest(producer);
        }
    }

    private void OnAdmission(GateProducer producer, AdmissionRequest request, AdmissionResponse response)
    {
        if (response.Error is { } error)
        {
            producer.DropRequest();
            Resume(producer, write => write.Epoch == request.Epoch && write.Sender == request.Sender ? error : null);
        }
        else if (producer.HasEnded(response.Name))
        {
            Refuse(producer, "it has ended");
        }
        else
        {
            producer.Admit(request, response);
            Resume(producer, static _ => null);
        }
    }

    /// <summary>
    /// Fails the held writes, and those that wait for the coordinator to durably add the partition, with a retriable error.
    /// </summary>
    private void Refuse(GateProducer producer, string why)
    {
        producer.DropRequest();
        Resume(producer, _ => TransactionErrors.NotAdmitted(producer.Id, why));
    }

    /// <summary>Releases all held writes of a producer, in order. Each fails with its error, or is checked again if it has none.</summary>
    private void Resume(GateProducer producer, Func<TransactionalWrite, BrokerError?> errorOf)
    {
        if (!producer.IsHolding)
        {
            return;
        }

        List<HeldWrite> held = producer.Held;
        producer.Held = [];
        _heldBytes -= held.Sum(static h => (long)h.Bytes + HeldOverheadBytes);
        foreach (HeldWrite write in held)
        {
            write.Resume(errorOf(write.Write));
        }
    }
}
