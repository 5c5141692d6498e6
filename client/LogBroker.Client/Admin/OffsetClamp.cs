using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Why a reset uses another offset than its position names.</summary>
public enum OffsetClampKind
{
    /// <summary>The position is before the oldest record, so the log start is used.</summary>
    LogStart = 0,

    /// <summary>The position is after the newest record, so the end is used.</summary>
    End = 1,

    /// <summary>The position counts from the end, and an open transaction keeps the last stable offset before the high watermark.</summary>
    OpenTransaction = 2,
}

/// <summary>A partition in which a reset cannot use its position as given.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="Kind">The reason.</param>
/// <param name="Limit">The log start, the end, or the first offset of the open transaction, depending on the reason.</param>
public sealed record OffsetClamp(string Topic, int Partition, OffsetClampKind Kind, long Limit)
{
    /// <summary>Returns the clamp of a position that resolved to <paramref name="found"/> between two bounds; null for none.</summary>
    internal static OffsetClamp? Of(Position to, ListedOffset found, long start, long end)
    {
        bool isBeforeStart = to.Kind switch
        {
            PositionKind.Offset => to.Value < start,
            PositionKind.BeforeEnd => found.Offset <= start && to.Value > found.Gaps.RecordsBetween(start, end),
            PositionKind.Timestamp => start > 0 && found.Offset <= start && found.Timestamp?.ToUnixTimeMilliseconds() > to.Value,
            _ => false,
        };
        if (isBeforeStart)
        {
            return new OffsetClamp(found.Topic, found.Partition, OffsetClampKind.LogStart, found.Offset);
        }

        bool isAfterEnd = to.Kind switch
        {
            PositionKind.Offset => to.Value > end,
            PositionKind.AfterStart => found.Offset >= end && to.Value > found.Gaps.RecordsBetween(start, found.Offset),
            PositionKind.Timestamp => found.Timestamp is null,
            _ => false,
        };
        return isAfterEnd ? new OffsetClamp(found.Topic, found.Partition, OffsetClampKind.End, found.Offset) : null;
    }
}
