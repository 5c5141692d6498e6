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
/// that none hangs (T13). It stores nothing: a new leader starts from the transactions that are open in its log. Used only from the
/// partition's loop. Rules: docs/internals/transactions.md.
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
        producer.Floor = new TransactionName(epoch, 0);
        producer.IsOpen = true;
        producer.IsNumberUnknown = true;
        producer.Loss = loss;
        AskOutcome(producer);
    }

    internal bool IsOpen(ProducerId id) => _producers.GetValueOrDefault(id) is { IsOpen: true };

    internal bool IsHolding(ProducerId id) => _producers.GetValueOrDefault(id) is { Held.Count: > 0 };

    /// <summary>Returns the admission if a write may be appended now, an error if it never may, and null if it must be held.</summary>
    public Result<Admission?> Check(in TransactionalWrite write)
    {
        GateProducer producer = GetOrAddProducer(write.Producer);
        if (producer.Held.Count > 0)
        {
            return (Admission?)null;
        }

        if (write.Epoch < producer.Floor.Epoch) // includes a negative epoch
        {
            return TransactionErrors.Fenced(write.Producer, write.Epoch, producer.Floor.Epoch);
        }

        if (producer.Loss != EndLoss.None && write.Epoch == producer.Floor.Epoch)
        {
            return TransactionErrors.FencedAfterLoss(write.Producer);
        }

        bool mixesEpochs = producer.IsOpen && producer.Floor.Epoch < write.Epoch; // T11
        return IsAdmitted(producer, write) && !mixesEpochs ? producer.Admission : null;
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
        else if (producer is { Held.Count: 1, Request: null })
        {
            producer.DeadlineMs = WakeAt(self.MonotonicMs + HoldMsMax);
            if (IsAdmitted(producer, held.Write))
            {
                AskOutcome(producer); // it waits for the marker of the previous epoch
                return;
            }

            producer.Request = new AdmissionRequest(producer.Id, partition, ++_lastRequestId, held.Write.Epoch, held.Write.Sender)
            {
                NeedsLeadershipCheck = !producer.HasCurrentFloor,
            };
            SendRequest(producer);
        }
    }

    /// <summary>Records that an admitted write was appended at a position.</summary>
    public void OnWritten(ProducerId id, long position)
    {
        GateProducer producer = _producers[id];
        if (producer.Floor != producer.Admission!.Name)
        {
            producer.Floor = producer.Admission.Name;
            producer.FloorPosition = position;
        }

        if (!producer.IsOpen)
        {
            producer.AskOutcomeAtMs = WakeAt(self.MonotonicMs + OutcomeIntervalMs);
        }

        producer.IsOpen = true;
        producer.IsNumberUnknown = false;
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
            if (producer.IsOpen && nowMs >= WakeAt(producer.AskOutcomeAtMs))
            {
                AskOutcome(producer);
            }

            bool isBusy = producer.IsOpen || producer.Unreported is not null || producer.FloorPosition > log.CommittedPosition;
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

    private static bool IsAdmitted(GateProducer producer, in TransactionalWrite write) =>
        producer.Admission is { } admission && admission.Name.Epoch == write.Epoch && admission.Request.Sender.Id == write.Sender.Id;

    private GateProducer GetOrAddProducer(ProducerId id)
    {
        long nowMs = self.MonotonicMs;
        if (!_producers.TryGetValue(id, out GateProducer? producer))
        {
            _producers.Add(id, producer = new GateProducer(id));
            WakeAt(nowMs + IdleMsMax);
        }

        producer.UsedAtMs = nowMs;
        return producer;
    }

    private long WakeAt(long atMs)
    {
        WakeAtMs = Math.Min(WakeAtMs, atMs);
        return atMs;
    }

    private void SendRequest(GateProducer producer)
    {
        producer.ResendAtMs = WakeAt(self.MonotonicMs + ResendMs);
        router.Send(producer.Request!);
    }

    private void CheckRequest(GateProducer producer, long nowMs)
    {
        if ((producer.Held.Count > 0 || producer.Request is not null) && nowMs >= WakeAt(producer.DeadlineMs))
        {
            Refuse(producer, "its coordinator is unreachable, or its previous transaction has not ended in all partitions");
        }
        else if (producer.Request is not null && nowMs >= WakeAt(producer.ResendAtMs))
        {
            SendRequest(producer);
        }
    }

    private void OnAdmission(GateProducer producer, AdmissionRequest request, AdmissionResponse response)
    {
        if (response.Error is { } error)
        {
            DropRequest(producer);
            Resume(producer, write => write.Epoch == request.Epoch && write.Sender == request.Sender ? error : null);
            return;
        }

        if (HasEnded(producer, response.Name))
        {
            Refuse(producer, "it has ended");
            return;
        }

        if (producer.Admission is not { } admission || admission.Request != request || admission.Name != response.Name)
        {
            producer.Admission?.Revoke();
            producer.Admission = admission = new Admission(request, response.Name);
        }

        producer.HasCurrentFloor = true;
        if (response.IsEnlisted)
        {
            producer.Request = null;
            admission.Enlist();
        }

        Resume(producer, static _ => null);
    }

    /// <summary>
    /// Fails the held writes, and those that wait for the coordinator to durably add the partition, with a retriable error.
    /// </summary>
    private void Refuse(GateProducer producer, string why)
    {
        DropRequest(producer);
        Resume(producer, _ => TransactionErrors.NotAdmitted(producer.Id, why));
    }

    private static void DropRequest(GateProducer producer)
    {
        producer.Request = null;
        if (producer.Admission is { IsEnlisted: false } admission)
        {
            producer.Admission = null;
            admission.Revoke();
        }
    }

    private void Resume(GateProducer producer, Func<TransactionalWrite, BrokerError?> errorOf)
    {
        if (producer.Held is [_, ..] held)
        {
            producer.Held = [];
            _heldBytes -= held.Sum(static h => (long)h.Bytes + HeldOverheadBytes);
            foreach (HeldWrite write in held)
            {
                write.Resume(errorOf(write.Write));
            }
        }
    }
}
