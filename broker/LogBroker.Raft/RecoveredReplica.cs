using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// The result of log recovery (R20), and the initial state of a <see cref="RaftCore"/>. The log was verified and truncated, and after an
/// unclean shutdown its tail was rewritten and flushed. So its durable position is its appended position.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
/// <param name="HardState">As stored, or null when the state store has none for this replica.</param>
/// <param name="Markers">The log's epoch markers (the entries that start each epoch), in order. The first is the copy that starts the first
/// segment, or (0, 0) if the files begin at offset 0.</param>
/// <param name="LogStart">First offset kept.</param>
/// <param name="End">The offset after the last record.</param>
/// <param name="HighWatermarkCheckpoint">The last high watermark that was stored, a hint.</param>
public sealed record RecoveredReplica(
    HardState? HardState,
    IReadOnlyList<EpochMarker> Markers,
    Offset LogStart,
    Offset End,
    Offset HighWatermarkCheckpoint)
{
    /// <summary>Base offset of the batch that the log start lies in; null where that is the log start itself.</summary>
    public Offset? BatchStart { get; init; }

    /// <summary>The epoch in which it may have lost entries that it acknowledged (R68), or none. The stored epoch is later.</summary>
    public Epoch EpochInDoubt { get; init; }
}
