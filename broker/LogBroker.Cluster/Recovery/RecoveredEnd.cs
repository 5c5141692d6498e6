using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Where a recovery continued a partition. Offsets from there on may have belonged to other records before (R50).</summary>
/// <param name="Position">The recovery's epoch, and the offset at which it began.</param>
/// <param name="AtMs">When, in milliseconds since 1970-01-01.</param>
public readonly record struct RecoveredEnd(LogPosition Position, long AtMs)
{
    /// <summary>A group's offset, moved back to the first new record if it was committed in records that a recovery lost.</summary>
    internal static StoredOffset Correct(StoredOffset stored, TopicInfo? topic)
    {
        StoredOffset corrected = stored;
        foreach ((LogPosition position, long atMs) in topic?.RecoveredEnds.GetValueOrDefault(stored.Partition.Partition) ?? [])
        {
            bool isFromBefore = stored.LeaderEpoch > 0 ? stored.LeaderEpoch < position.Epoch.Value : stored.CommittedAtMs <= atMs;
            if (isFromBefore && corrected.Offset > position.Offset.Value)
            {
                corrected = stored with { Offset = position.Offset.Value, LeaderEpoch = -1, LostOffset = stored.Offset };
            }
        }

        return corrected;
    }
}
