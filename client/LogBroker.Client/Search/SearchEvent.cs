namespace LogBroker.Client;

/// <summary>A search match or a progress update.</summary>
/// <param name="Match">The record that matches, or null. Its bytes stay valid.</param>
/// <param name="Progress">The progress of the search.</param>
public readonly record struct SearchEvent(ConsumedRecord? Match, SearchProgress Progress)
{
    /// <summary>
    /// In a progress update, the offsets by partition at which another search continues without missing or repeating a match. Pass them as
    /// <see cref="SearchQuery.FromOffsets"/>, or with <see cref="SearchQuery.NewestFirst"/> as <see cref="SearchQuery.UntilOffsets"/>. Null
    /// with a match.
    /// </summary>
    public IReadOnlyDictionary<int, long>? ResumeOffsets { get; init; }
}

/// <summary>The progress of a search over all its partitions.</summary>
public readonly record struct SearchProgress
{
    /// <summary>Matches so far.</summary>
    public long Matches { get; init; }

    /// <summary>Records scanned so far.</summary>
    public long RecordsSearched { get; init; }

    /// <summary>Records to scan in total. It decreases when the search finds that records were compacted away or deleted.</summary>
    public long RecordsTotal { get; init; }

    /// <summary>Bytes scanned so far, in their stored size.</summary>
    public long BytesSearched { get; init; }

    /// <summary>Estimated bytes to scan in total, extrapolated from the records so far; 0 before the first one.</summary>
    public long BytesTotal => RecordsSearched == 0 ? 0 : (long)(BytesSearched * ((double)RecordsTotal / RecordsSearched));

    /// <summary>Records that the topic's search index ruled out. They are not part of <see cref="RecordsTotal"/>.</summary>
    public long RecordsSkipped { get; init; }

    /// <summary>The stored size of those records.</summary>
    public long BytesSkipped { get; init; }

    /// <summary>Why the brokers scanned bytes that an index could have ruled out, for people, a reason per line; or null.</summary>
    public string? ScanReason { get; init; }

    /// <summary>
    /// Possible reasons why a finished search has no match, for people, one per line; or null. For example, no record had a field.
    /// </summary>
    public string? NoMatchNote { get; init; }

    /// <summary>Records of the range that were deleted before the search got to them.</summary>
    public long RecordsDeleted { get; init; }

    /// <summary>
    /// True if deleted records follow a start offset of the query, or a match of their partition. Without that, the matches are those of a
    /// search that began a moment later.
    /// </summary>
    public bool HasGap { get; init; }

    /// <summary>
    /// Records that may or may not match, because that depends on a field of a key or value that names a schema and cannot be decoded.
    /// They are not among the matches.
    /// </summary>
    public long RecordsUndecoded { get; init; }

    /// <summary>The offset of one of <see cref="RecordsUndecoded"/> and the reason, for people; null if there is none.</summary>
    public string? DecodingProblem { get; init; }

    /// <summary>The completed fraction, from 0 to 1.</summary>
    public double Fraction { get; init; }

    /// <summary>True in the last event of a search that was neither cancelled nor failed.</summary>
    public bool IsFinished { get; init; }

    /// <summary>True when the search has ended at <see cref="SearchQuery.Limit"/>: there may be more matches.</summary>
    public bool IsLimitReached { get; init; }
}
