using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Which records stay: the newest of each key as far as the map goes, and tombstones until their horizon has passed. A tombstone goes only
/// where an earlier compaction has been put in place as a whole: what it deletes is gone for good there, whatever a crash leaves of this
/// compaction.
/// </summary>
/// <param name="map">The newest offsets known.</param>
/// <param name="tombstonesStayFrom">Tombstones from here on stay.</param>
/// <param name="end">After the last record that the map knows.</param>
/// <param name="nowMs">The broker's clock.</param>
/// <param name="newHorizonMs">The expiry time for tombstones that are seen for the first time.</param>
internal sealed class CompactionFilter(KeyOffsets map, Offset tombstonesStayFrom, Offset end, long nowMs, long newHorizonMs) : IRecordFilter
{
    /// <summary>Delay before an expired tombstone that is still needed is checked again.</summary>
    private const long RecheckMs = 60_000;

    /// <summary>After the last tombstone that expired; 0 without one.</summary>
    public Offset TombstonesDroppedUpTo { get; private set; } = Offset.Zero;

    /// <summary>When the last tombstone that was kept expires; 0 without one.</summary>
    public long TombstonesExpireMs { get; private set; }

    /// <summary>After the last record that the map knows.</summary>
    public Offset End => end;

    /// <summary>The delete horizon of the present batch, or null.</summary>
    public long? BatchHorizonMs { get; set; }

    public bool Keeps(Offset offset, ReadOnlySpan<byte> key, bool isTombstone)
    {
        if (offset >= end)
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

    /// <summary>A transaction marker goes where a tombstone may, once it is older than delete.retention.ms (T22).</summary>
    public bool KeepsMarker(RecordBatch marker, long retentionMs) =>
        marker.BaseOffset >= tombstonesStayFrom || nowMs - marker.MaxTimestampMs < retentionMs;
}
