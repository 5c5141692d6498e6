using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>Where a partition resumed after losing its majority. Later offsets may have belonged to records that were lost (R50).</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
/// <param name="Position">The recovery's epoch, and the offset at which it began.</param>
/// <param name="AtMs">The time of the recovery, in milliseconds since 1970-01-01.</param>
public readonly record struct RecoveredEnd(LogPosition Position, long AtMs);
