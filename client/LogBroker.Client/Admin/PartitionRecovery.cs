namespace LogBroker.Client;

/// <summary>What the recovery of an offline partition keeps.</summary>
/// <param name="SourceNodeId">The node whose log the partition continues from; 0 if it has its majority, and nothing was changed.</param>
/// <param name="StartOffset">The first offset of that log.</param>
/// <param name="EndOffset">The offset after its last intact record, which the next record gets.</param>
/// <param name="CommittedEndOffset">The greatest high watermark that a replica knows. Later records may have been committed too.</param>
/// <param name="IsComplete">True if that log certainly has every committed record.</param>
/// <param name="MayBeArchived">True if the archive's store may have records of the partition. The recovery does not read it.</param>
/// <param name="Replicas">The replicas on reachable nodes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionRecovery(
    int SourceNodeId,
    long StartOffset,
    long EndOffset,
    long CommittedEndOffset,
    bool IsComplete,
    bool MayBeArchived,
    IReadOnlyList<PartitionRecoveryReplica> Replicas);

/// <summary>A replica of an offline partition.</summary>
/// <param name="NodeId">Its node.</param>
/// <param name="StartOffset">Its first offset.</param>
/// <param name="EndOffset">The offset after its last intact record.</param>
/// <param name="CanVote">True if it is intact and has voting rights.</param>
/// <param name="Damage">Why it is quarantined, or "".</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionRecoveryReplica(int NodeId, long StartOffset, long EndOffset, bool CanVote, string Damage);
