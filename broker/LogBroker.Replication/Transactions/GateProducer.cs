using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A transactional write of records or offsets.</summary>
public readonly record struct TransactionalWrite(ProducerId Producer, short Epoch, TransactionalSender Sender);

/// <summary>A transactional write that the <see cref="TransactionGate"/> holds back, for example until its coordinator admits it.</summary>
/// <param name="Write">The write.</param>
/// <param name="Bytes">The memory that it holds.</param>
/// <param name="Resume">Called with an error, or with null to make the owner check the write again.</param>
public readonly record struct HeldWrite(TransactionalWrite Write, int Bytes, Action<BrokerError?> Resume);

/// <summary>A marker whose commit is still to be reported, and the node that waits for it.</summary>
internal readonly record struct UnreportedMarker(TransactionName Name, NodeId Coordinator);

/// <summary>
/// The state of a producer's floor transaction in one partition. The methods of <see cref="GateProducer"/> are the transitions:
/// <code>
/// NotOpen             Inherit     Inherited, InheritedAfterPossibleLoss or InheritedAfterAssumedLoss
/// Inherited           Identify    Open
/// NotOpen, Inherited  Write       Open
/// any                 End         NotOpen
/// </code>
/// </summary>
internal enum FloorState
{
    /// <summary>It has written nothing here yet.</summary>
    NotOpen,

    /// <summary>It has written here, and has no commit or abort marker yet.</summary>
    Open,

    /// <summary>It is open, but only its epoch is known, because it began under an earlier leader.</summary>
    Inherited,

    /// <summary>It is inherited, and the log may have lost its marker. Its producer is fenced (T28).</summary>
    InheritedAfterPossibleLoss,

    /// <summary>It is inherited, and the log has lost its end. Its producer is fenced, and it is aborted whatever the decision.</summary>
    InheritedAfterAssumedLoss,
}

/// <summary>
/// A <see cref="TransactionGate"/>'s state of one producer, including writes that are not committed yet: its floor, its admission, and its
/// timers. Rules: docs/internals/transactions.md.
/// </summary>
internal sealed class GateProducer(ProducerId id)
{
    private const long NotAppended = long.MaxValue;

    /// <summary>The position of the write or marker that raised the floor; 0 before the first.</summary>
    private long _floorPosition;

    public ProducerId Id => id;

    /// <summary>The producer's oldest transaction that may still write here; all earlier ones have ended. It never decreases.</summary>
    public TransactionName Floor { get; private set; }

    public FloorState State { get; private set; }

    public bool IsOpen => State != FloorState.NotOpen;

    public bool IsInherited => State == FloorState.Inherited || IsFencedAfterLoss;

    public bool IsFencedAfterLoss => State is FloorState.InheritedAfterPossibleLoss or FloorState.InheritedAfterAssumedLoss;

    /// <summary>False while the marker that raised the floor waits to be appended.</summary>
    public bool IsFloorAppended => _floorPosition != NotAppended;

    /// <summary>
    /// True once a coordinator with confirmed leadership has admitted the producer. Every later marker then updates the floor.
    /// </summary>
    public bool HasCurrentFloor { get; private set; }

    /// <summary>The request that is repeated until the coordinator has durably added the partition, or null.</summary>
    public AdmissionRequest? Request { get; private set; }

    /// <summary>The permission to write, or null. After an early admission (T10), <see cref="Request"/> is still repeated.</summary>
    public Admission? Admission { get; private set; }

    public List<HeldWrite> Held { get; set; } = [];

    public bool IsHolding => Held.Count > 0;

    /// <summary>The id of the outcome requests about the open transaction; 0 before the first.</summary>
    public long OutcomeRequestId { get; set; }

    public UnreportedMarker? Unreported { get; set; }

    public long ResendAtMs { get; set; }

    /// <summary>When the held writes and the request time out.</summary>
    public long DeadlineMs { get; set; }

    public long AskOutcomeAtMs { get; set; }

    public long UsedAtMs { get; set; }

    public bool IsFloorCommitted(long committedPosition) => _floorPosition <= committedPosition;

    /// <summary>
    /// True if the transaction is before the floor. Transaction numbers wrap, so within one epoch the floor counts only once the producer
    /// has a write or a marker here.
    /// </summary>
    public bool HasEnded(TransactionName name)
    {
        bool hasWriteOrMarker = IsOpen || _floorPosition > 0;
        bool isComparable = hasWriteOrMarker || name.Epoch != Floor.Epoch;
        return isComparable && name.IsBefore(Floor);
    }

    public bool HasOpenEpochBefore(short epoch) => IsOpen && Floor.Epoch < epoch;

    public bool IsAdmitted(in TransactionalWrite write) =>
        Admission is not null && Admission.Name.Epoch == write.Epoch && Admission.Request.Sender.Id == write.Sender.Id;

    /// <summary>Takes over a transaction that is open in the log when the leadership begins.</summary>
    public void Inherit(short epoch, EndLoss loss)
    {
        Floor = new TransactionName(epoch, 0);
        State = loss switch
        {
            EndLoss.None => FloorState.Inherited,
            EndLoss.Possible => FloorState.InheritedAfterPossibleLoss,
            _ => FloorState.InheritedAfterAssumedLoss,
        };
    }

    /// <summary>Gives the inherited transaction the name that its coordinator has reported.</summary>
    public void Identify(TransactionName name)
    {
        Floor = name;
        State = FloorState.Open;
    }

    /// <summary>Records a write of the admitted transaction, which is the floor from then on.</summary>
    public void Write(long position)
    {
        if (Floor != Admission!.Name)
        {
            Floor = Admission.Name;
            _floorPosition = position;
        }

        State = FloorState.Open;
    }

    /// <summary>Ends all transactions before the next one, with their admission. The marker is appended afterwards.</summary>
    public void End(TransactionName next)
    {
        Floor = next;
        State = FloorState.NotOpen;
        _floorPosition = NotAppended;
        OutcomeRequestId = 0;
        if (Admission is { } admission && admission.Name.IsBefore(next))
        {
            if (Request == admission.Request)
            {
                Request = null;
            }

            RevokeAdmission();
        }
    }

    /// <summary>Records the position of the marker that raised the floor.</summary>
    public void OnMarkerAppended(long position) => _floorPosition = position;

    /// <summary>Begins to request an admission. Without a current floor, the gate could not recognize a stale one (T9).</summary>
    public void RequestAdmission(PartitionId partition, long requestId, in TransactionalWrite write) =>
        Request = new AdmissionRequest(id, partition, requestId, write.Epoch, write.Sender) { NeedsLeadershipCheck = !HasCurrentFloor };

    /// <summary>Takes the coordinator's permission. A request may get it twice: early, and when the partition is enlisted (T10).</summary>
    public void Admit(AdmissionRequest request, AdmissionResponse response)
    {
        Admission? admission = Admission;
        if (admission is null || admission.Request != request || admission.Name != response.Name)
        {
            admission?.Revoke();
            admission = new Admission(request, response.Name);
            Admission = admission;
        }

        HasCurrentFloor = true;
        if (response.IsEnlisted)
        {
            Request = null;
            admission.Enlist();
        }
    }

    /// <summary>Gives up the request, and an early admission, which can no longer be confirmed.</summary>
    public void DropRequest()
    {
        Request = null;
        if (Admission is { IsEnlisted: false })
        {
            RevokeAdmission();
        }
    }

    /// <summary>Revoking runs callbacks, which must find the producer without its admission.</summary>
    private void RevokeAdmission()
    {
        Admission admission = Admission!;
        Admission = null;
        admission.Revoke();
    }
}
