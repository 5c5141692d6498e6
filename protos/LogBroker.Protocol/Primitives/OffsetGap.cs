namespace LogBroker.Protocol;

/// <summary>Offsets of a partition that a restore or a forced promotion has skipped. No record has them.</summary>
/// <param name="From">The first one.</param>
/// <param name="Until">The offset after the last one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct OffsetGap(long From, long Until);

/// <summary>Counts records by their offsets, without a partition's gaps. The gaps are in order, and do not overlap.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class OffsetGaps
{
    /// <summary>The offsets from one up to another that are in no gap; 0 if the second is not greater.</summary>
    public static long RecordsBetween(this IReadOnlyList<OffsetGap> gaps, long from, long until)
    {
        long records = Math.Max(0, until - from);
        for (int i = 0; i < gaps.Count; i++)
        {
            records -= Math.Max(0, Math.Min(until, gaps[i].Until) - Math.Max(from, gaps[i].From));
        }

        return records;
    }

    /// <summary>The offset that is a number of records after <paramref name="start"/>, at most <paramref name="end"/>.</summary>
    public static long AfterStart(this IReadOnlyList<OffsetGap> gaps, long start, long end, long records)
    {
        if (records == 0)
        {
            return Math.Min(start, end);
        }

        if (records >= gaps.RecordsBetween(start, end))
        {
            return end;
        }

        long offset = start + records;
        foreach (OffsetGap gap in gaps)
        {
            if (gap.Until > start && gap.From <= offset)
            {
                offset += gap.Until - Math.Max(start, gap.From);
            }
        }

        return offset;
    }

    /// <summary>The offset that is a number of records before <paramref name="end"/>, at least <paramref name="start"/>.</summary>
    public static long BeforeEnd(this IReadOnlyList<OffsetGap> gaps, long start, long end, long records)
    {
        long all = gaps.RecordsBetween(start, end);
        return records == 0 ? end : gaps.AfterStart(start, end, Math.Max(0, all - records));
    }
}
