using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Decides which segments retention deletes: whole ones, oldest first, and never the last. A limit of -1 is none. Pure.</summary>
internal readonly record struct RetentionRule(long RetentionMs, long RetentionBytes, long NowMs)
{
    /// <summary>The first offset of the first segment that stays; no segment that ends after <paramref name="limit"/> goes.</summary>
    public Offset StartOf(IEnumerable<SegmentInfo> segments, long totalBytes, Offset limit)
    {
        Offset start = Offset.Zero;
        foreach ((SegmentInfo segment, SegmentInfo next) in segments.Zip(segments.Skip(1)))
        {
            totalBytes -= segment.Bytes;
            bool isBeyondSize = RetentionBytes >= 0 && totalBytes >= RetentionBytes;
            if (next.Base > limit || !(isBeyondSize || segment.Times.HasExpired(RetentionMs, NowMs)))
            {
                break;
            }

            start = next.Base;
        }

        return start;
    }
}
