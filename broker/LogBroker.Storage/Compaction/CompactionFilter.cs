using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Decides which records compaction keeps: the newest of each key in the offset map, and tombstones until their delete horizon. A tombstone
/// is removed only from the part that an earlier compaction has completed. The records that it deletes are already gone there, so a crash
/// during this compaction cannot bring them back.
/// </summary>
/// <param name="map">The newest offset of each key.</param>
/// <param name="tombstonesStayFrom">Tombstones at or after this offset are always kept.</param>
/// <param name="end">The offset after the last record in the map.</param>
/// <param name="nowMs">The broker's clock.</param>
/// <param name="newHorizonMs">The expiry time for tombstones that are seen for the first time.</param>
internal sealed class CompactionFilter(KeyOffsets map, Offset tombstonesStayFrom, Offset end, long nowMs, long newHorizonMs) : IRecordFilter
{
    /// <summary>Delay before an expired tombstone that is still needed is checked again.</summary>
    private const long RecheckMs = 60_000;

    /// <summary>The offset after the last expired tombstone; 0 if there was none.</summary>
    public Offset TombstonesDroppedUpTo { get; private set; } = Offset.Zero;

    /// <summary>When the last tombstone that was kept expires; 0 without one.</summary>
    public long TombstonesExpireMs { get; private set; }

    /// <summary>The offset after the last record in the map.</summary>
    public Offset End => end;

    /// <summary>See <see cref="CompactionPlan.LastOffset"/>.</summary>
    public Offset LastOffset { get; init; } = Offset.None;

    /// <summary>The delete horizon of the current batch, or null.</summary>
    public long? BatchHorizonMs { get; set; }

    public bool Keeps(Offset offset, ReadOnlySpan<byte> key, bool isTombstone)
    {
        // The last tombstone sets no expiry time, because only a later record can make it removable.
        if (offset >= end || offset == LastOffset)
        {
            return true;
        }

        bool hasExpired = isTombstone && offset < tombstonesStayFrom && BatchHorizonMs is { } horizon && nowMs >= horizon;
        if (hasExpired)
        {
            TombstonesDroppedUpTo = Offset.Max(TombstonesDroppedUpTo, offset + 1);
        }

        bool isKept = !hasExpired && offset >= map.Find(key);
        if (isKept && isTombstone)
        {
            TombstonesExpireMs = Math.Max(TombstonesExpireMs, Math.Max(BatchHorizonMs ?? newHorizonMs, nowMs + RecheckMs));
        }

        return isKept;
    }

    /// <summary>Keeps a transaction marker like a tombstone, for delete.retention.ms (T22 in docs/internals/transactions.md).</summary>
    public bool KeepsMarker(RecordBatch marker, long retentionMs) =>
        marker.BaseOffset >= tombstonesStayFrom || marker.LastOffset == LastOffset || nowMs - marker.MaxTimestampMs < retentionMs;
}
