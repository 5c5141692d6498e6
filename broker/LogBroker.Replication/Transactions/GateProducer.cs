using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A transactional write of records or offsets.</summary>
public readonly record struct TransactionalWrite(ProducerId Producer, short Epoch, TransactionalSender Sender);

/// <summary>A transactional write that the <see cref="TransactionGate"/> holds back, for example until its coordinator admits it.</summary>
/// <param name="Write">The write.</param>
/// <param name="Bytes">The memory that it holds.</param>
/// <param name="Resume">Called with an error, or with null to make the owner check the write again.</param>
public readonly record struct HeldWrite(TransactionalWrite Write, int Bytes, Action<BrokerError?> Resume);

/// <summary>What a <see cref="TransactionGate"/> knows of one producer, including writes that are not committed yet.</summary>
internal sealed class GateProducer(ProducerId id)
{
    public ProducerId Id => id;

    /// <summary>The producer's oldest transaction that may still write here; all earlier ones have ended. It never decreases.</summary>
    public TransactionName Floor { get; set; }

    /// <summary>
    /// The position at which the write that raised the floor is committed; <see cref="long.MaxValue"/> until it is appended.
    /// </summary>
    public long FloorPosition { get; set; }

    /// <summary>True if the <see cref="Floor"/> transaction has written here and has no commit or abort marker yet.</summary>
    public bool IsOpen { get; set; }

    /// <summary>True while only the epoch of the open transaction is known, because an earlier leader began it.</summary>
    public bool IsNumberUnknown { get; set; }

    /// <summary>Whether the log may have lost the marker of the open transaction (T28 in docs/internals/transactions.md).</summary>
    public EndLoss Loss { get; set; }

    /// <summary>
    /// True once a coordinator with confirmed leadership has admitted the producer. Every later marker then updates the floor.
    /// </summary>
    public bool HasCurrentFloor { get; set; }

    public Admission? Admission { get; set; }

    /// <summary>The request that is repeated until the coordinator has durably added the partition, or null.</summary>
    public AdmissionRequest? Request { get; set; }

    public long ResendAtMs { get; set; }

    /// <summary>When the held writes and the request time out.</summary>
    public long DeadlineMs { get; set; }

    public List<HeldWrite> Held { get; set; } = [];

    /// <summary>The id of the outcome requests about the open transaction; 0 before the first.</summary>
    public long OutcomeRequestId { get; set; }

    public long AskOutcomeAtMs { get; set; }

    /// <summary>The marker whose commit is still to be reported, and the node that waits for it.</summary>
    public (TransactionName Name, NodeId Coordinator)? Unreported { get; set; }

    public long UsedAtMs { get; set; }
}
