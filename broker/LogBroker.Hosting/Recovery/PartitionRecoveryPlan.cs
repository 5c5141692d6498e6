using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>Asks to recover an offline partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Lost">The unreachable nodes whose replicas the operator gives up.</param>
/// <param name="ValidateOnly">True to return the plan and change nothing.</param>
public sealed record RecoverPartitionCommand(TopicPartition Partition, IReadOnlyList<NodeId> Lost, bool ValidateOnly);

/// <summary>What the recovery of a partition keeps (R58 in docs/internals/replication.md).</summary>
/// <param name="Source">The node whose log the partition continues from; none if it has its majority, and needs no recovery.</param>
/// <param name="Start">The first offset that stays: not before a start that a trim or retention has stored on any replica.</param>
/// <param name="End">The offset after its last intact record, or the start if that is greater.</param>
/// <param name="CommittedEnd">The greatest high watermark that a replica knows. Later records may have been committed too.</param>
/// <param name="IsComplete">True if that log certainly has every committed record.</param>
/// <param name="Replicas">The replicas on reachable nodes.</param>
public sealed record PartitionRecoveryPlan(
    NodeId Source, Offset Start, Offset End, Offset CommittedEnd, bool IsComplete, IReadOnlyList<SurvivingReplica> Replicas)
{
    /// <summary>True if the archive's store may have later records. The recovery takes from it only damaged batches.</summary>
    public bool MayBeArchived { get; init; }

    /// <summary>The transactions that are open at the end, and are aborted although they may have been committed. Oldest first.</summary>
    public IReadOnlyList<OpenTransaction> AbortedTransactions { get; init; } = [];

    /// <summary>The damaged offsets without an intact copy, which lose their records. Later records keep their offsets (R70).</summary>
    public IReadOnlyList<OffsetGap> Emptied { get; init; } = [];

    /// <summary>The transactions that are open at such offsets. They lose their earlier records too.</summary>
    public IReadOnlyList<OpenTransaction> EmptiedTransactions { get; init; } = [];

    /// <summary>True if an older value of an emptied record's key can come back.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>True if no committed record can follow <see cref="End"/>.</summary>
    public bool KeepsEnd { get; init; }

    /// <summary>Adds what damage costs from the start on.</summary>
    internal PartitionRecoveryPlan With(LostBatches lost) => this with
    {
        IsComplete = IsComplete && lost.Offsets.All(offsets => offsets.Until <= Start.Value),
        Emptied = [.. lost.Offsets.Where(each => each.Until > Start.Value).Select(o => o with { From = Math.Max(o.From, Start.Value) })],
        EmptiedTransactions =
            [.. lost.Transactions.Where(each => each.Until > Start).Select(t => new OpenTransaction(t.Producer, t.Epoch, t.First))],
    };
}

/// <summary>A replica of an offline partition.</summary>
/// <param name="Node">Its node.</param>
/// <param name="Start">Its first offset.</param>
/// <param name="End">The offset after its last intact record.</param>
/// <param name="CanVote">True if it is intact and has voting rights.</param>
/// <param name="Damage">Why it is quarantined, or "".</param>
public sealed record SurvivingReplica(NodeId Node, Offset Start, Offset End, bool CanVote, string Damage)
{
    /// <summary>The start that a trim or retention has stored. A greater <see cref="Start"/> means that segments are missing.</summary>
    public Offset DeletedBefore { get; init; }
}
