using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>Where a recovery continued a partition. Offsets from there on may have belonged to other records before (R50).</summary>
/// <param name="Position">The recovery's epoch, and the offset at which it began.</param>
/// <param name="AtMs">When, in milliseconds since 1970-01-01.</param>
public readonly record struct RecoveredEnd(LogPosition Position, long AtMs);
