using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>What the recovery of an offline partition keeps.</summary>
/// <param name="SourceNodeId">The node whose log the partition continues from; 0 if it has its majority, and nothing was changed.</param>
/// <param name="StartOffset">The first offset that stays: not before a start that a trim or retention has stored on any replica.</param>
/// <param name="EndOffset">The offset after its last intact record, or the start if that is greater.</param>
/// <param name="CommittedEndOffset">The greatest high watermark that a replica knows. Later records may have been committed too.</param>
/// <param name="IsComplete">True if that log certainly has every committed record.</param>
/// <param name="MayBeArchived">True if the archive's store may have later records. The recovery takes from it only damaged batches.</param>
/// <param name="Replicas">The replicas on reachable nodes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionRecovery(
    int SourceNodeId,
    long StartOffset,
    long EndOffset,
    long CommittedEndOffset,
    bool IsComplete,
    bool MayBeArchived,
    IReadOnlyList<PartitionRecoveryReplica> Replicas)
{
    /// <summary>
    /// The transactions that are open at the end of a log that may have lost records, oldest first. Each is aborted in this partition and
    /// its producer is fenced, although it may have been committed. Each abort takes one offset from <see cref="EndOffset"/> on.
    /// </summary>
    public IReadOnlyList<PartitionRecoveryTransaction> AbortedTransactions { get; init; } = [];

    /// <summary>The damaged offsets without an intact copy, which lose their records. All other records keep their offsets.</summary>
    public IReadOnlyList<OffsetGap> Emptied { get; init; } = [];

    /// <summary>The transactions that are open at such offsets, and lose their records before them too.</summary>
    public IReadOnlyList<PartitionRecoveryTransaction> EmptiedTransactions { get; init; } = [];

    /// <summary>True if an older value of an emptied record's key can come back.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>True if no committed record can follow <see cref="EndOffset"/>.</summary>
    public bool KeepsEnd { get; init; }
}

/// <summary>A transaction that the recovery of a partition aborts.</summary>
/// <param name="ProducerId">Its producer id.</param>
/// <param name="ProducerEpoch">Its producer's epoch.</param>
/// <param name="FirstOffset">The offset of its first record in the partition.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionRecoveryTransaction(long ProducerId, int ProducerEpoch, long FirstOffset);

/// <summary>A replica of an offline partition.</summary>
/// <param name="NodeId">Its node.</param>
/// <param name="StartOffset">Its first offset.</param>
/// <param name="EndOffset">The offset after its last intact record.</param>
/// <param name="CanVote">True if it is intact, has voting rights, and is not in doubt.</param>
/// <param name="Damage">Why it is quarantined, or "".</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionRecoveryReplica(int NodeId, long StartOffset, long EndOffset, bool CanVote, string Damage)
{
    /// <summary>The start that a trim or retention has stored. A greater <see cref="StartOffset"/> means missing segments.</summary>
    public long DeletedBeforeOffset { get; init; }
}
