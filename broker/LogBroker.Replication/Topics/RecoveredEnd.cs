using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>Where a partition resumed after losing its majority. Later offsets may have belonged to records that were lost (R50).</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
/// <param name="Position">The recovery's epoch, and the offset at which it began.</param>
/// <param name="AtMs">The time of the recovery, in milliseconds since 1970-01-01.</param>
public readonly record struct RecoveredEnd(LogPosition Position, long AtMs)
{
    /// <summary>Set if only this partition was recovered, while the cluster ran. Each replica then applies that by itself (R59).</summary>
    public RecoverySource? Source { get; init; }
}

/// <summary>The log from which a recovered partition continues.</summary>
/// <param name="Replica">Its node, and that node's data directory. Another directory does not have this log.</param>
/// <param name="Start">Its first offset.</param>
/// <param name="LastEpoch">Its last epoch before the recovery; none if the recovery empties batches (R70).</param>
/// <param name="ReassignmentId">The id of the assignment that has only this replica.</param>
public sealed record RecoverySource(BootstrapVoter Replica, Offset Start, Epoch LastEpoch, long ReassignmentId);
