namespace LogBroker.Storage;

/// <summary>When a segment's records were appended, by the broker's clock. Each time is -1 if it is unknown.</summary>
/// <param name="FirstMs">The append time of the first record.</param>
/// <param name="LastMs">The time from which retention counts.</param>
/// <param name="FinalMs">The greatest final append time. <paramref name="LastMs"/> is never set below it.</param>
/// <param name="IsFinal">False while a record has no final append time.</param>
internal readonly record struct SegmentTimes(long FirstMs, long LastMs, long FinalMs, bool IsFinal)
{
    public static SegmentTimes None => new(-1, -1, -1, IsFinal: false);

    /// <summary>The first time as it is stored: -1 unless it is final.</summary>
    public long StoredFirstMs => FinalMs >= 0 ? FirstMs : -1;

    /// <summary>
    /// The last time as it is stored. Unless it is final, this is a negative number, which every version reads as unknown: the complement
    /// of <see cref="FinalMs"/>, or -1 without one.
    /// </summary>
    public long StoredLastMs => IsFinal ? LastMs : ~Math.Max(0, FinalMs);

    public static SegmentTimes FromStored(long firstMs, long lastMs) => lastMs switch
    {
        >= 0 => new(firstMs, lastMs, lastMs, IsFinal: true),
        -1 => new(firstMs, -1, firstMs, IsFinal: false),
        _ => new(firstMs, -1, ~lastMs, IsFinal: false),
    };

    public bool HasExpired(long retentionMs, long nowMs) => retentionMs >= 0 && LastMs >= 0 && nowMs - LastMs > retentionMs;

    /// <summary>The times once it is known that all records were appended by <paramref name="now"/>.</summary>
    public SegmentTimes AppendedBy(AppendTime now)
    {
        switch (now.Certainty)
        {
            case TimeCertainty.Final:
                long finalMs = Math.Max(FinalMs, now.Ms);
                return new(StoredFirstMs >= 0 ? FirstMs : now.Ms, finalMs, finalMs, IsFinal: true);
            case TimeCertainty.Provisional:
                return new(FirstMs >= 0 ? FirstMs : now.Ms, Math.Max(now.Ms, Math.Max(LastMs, FinalMs)), FinalMs, IsFinal: false);
            default:
                return this with { LastMs = -1, IsFinal = false };
        }
    }

    /// <summary>True if <paramref name="now"/> is more certain than the last time.</summary>
    public bool IsLessCertainThan(AppendTime now) => now.Certainty switch
    {
        TimeCertainty.Final => !IsFinal,
        TimeCertainty.Provisional => LastMs < 0,
        _ => false,
    };

    /// <summary>The times of one segment that has these records and then those of the next.</summary>
    public SegmentTimes MergedWith(SegmentTimes next) => new(
        Math.Min(FirstMs, next.FirstMs),
        LastMs < 0 || next.LastMs < 0 ? -1 : Math.Max(LastMs, next.LastMs),
        Math.Max(FinalMs, next.FinalMs),
        IsFinal && next.IsFinal);
}
