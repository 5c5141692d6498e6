using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// A message between a transaction coordinator and a partition's leader. Requests are repeated until they have a response.
/// Rule numbers refer to docs/internals/transactions.md.
/// </summary>
public abstract record TransactionMessage(ProducerId Producer, PartitionId Partition) : PeerMessage
{
    /// <summary>True if the coordinator receives it, false if the partition does.</summary>
    public bool IsForCoordinator => this is AdmissionRequest or OutcomeRequest or MarkerResponse or AbortRequest;
}

/// <summary>Asks whether a producer may write to a partition (T9).</summary>
public sealed record AdmissionRequest(ProducerId Producer, PartitionId Partition, long Id, short Epoch, TransactionalSender Sender)
    : TransactionMessage(Producer, Partition)
{
    /// <summary>True if the leader could not recognize a stale admission, so the coordinator must confirm its leadership.</summary>
    public bool NeedsLeadershipCheck { get; init; }
}

/// <summary>Allows a producer to write in the given transaction, unless <see cref="Error"/> is set.</summary>
public sealed record AdmissionResponse(ProducerId Producer, PartitionId Partition, long Id, TransactionName Name)
    : TransactionMessage(Producer, Partition)
{
    /// <summary>False until the coordinator has durably added the partition; it then sends a second response (T10).</summary>
    public bool IsEnlisted { get; init; }

    /// <summary>Why the producer may not write, or null.</summary>
    public BrokerError? Error { get; init; }
}

/// <summary>Asks the coordinator for the outcome of a producer epoch's transaction that is open in a partition (T13).</summary>
public sealed record OutcomeRequest(ProducerId Producer, PartitionId Partition, long Id, short Epoch)
    : TransactionMessage(Producer, Partition)
{
    /// <summary>True if the partition may have lost its end, so the coordinator must first end this epoch (T28).</summary>
    public bool Fences { get; init; }
}

/// <summary>Identifies the open transaction. If it has ended, <paramref name="Marker"/> says how.</summary>
public sealed record OutcomeResponse(ProducerId Producer, PartitionId Partition, long Id, TransactionName Name, Marker? Marker)
    : TransactionMessage(Producer, Partition);

/// <summary>Ends the named transaction in a partition (T3).</summary>
public sealed record MarkerRequest(ProducerId Producer, PartitionId Partition, TransactionName Name, Marker Marker)
    : TransactionMessage(Producer, Partition);

/// <summary>Reports that the marker of the named transaction is appended, and again when it is committed.</summary>
public sealed record MarkerResponse(ProducerId Producer, PartitionId Partition, TransactionName Name, bool IsCommitted)
    : TransactionMessage(Producer, Partition);

/// <summary>Asks the coordinator to abort the whole transaction of this epoch that is open in a partition, for an operator (T26).</summary>
public sealed record AbortRequest(ProducerId Producer, PartitionId Partition, short Epoch) : TransactionMessage(Producer, Partition);

/// <summary>How a transaction ends.</summary>
/// <param name="Commits">False for an abort.</param>
/// <param name="Next">The producer's next transaction.</param>
public readonly record struct Marker(bool Commits, TransactionName Next);

/// <summary>Delivers transaction messages, on this node too. It may lose them, and never calls back during a send. Thread-safe.</summary>
public interface ITransactionRouter
{
    /// <summary>Sends to the node that leads the receiver's partition, if one is known.</summary>
    void Send(TransactionMessage message);

    void Send(NodeId to, TransactionMessage message);
}
