namespace LogBroker.Client;

/// <summary>A match of a search, or news of how far it is.</summary>
/// <param name="Match">The record that matches, or null. Its bytes stay valid.</param>
/// <param name="Progress">How far the search is.</param>
public readonly record struct SearchEvent(ConsumedRecord? Match, SearchProgress Progress);

/// <summary>How far a search is, over all its partitions.</summary>
public readonly record struct SearchProgress
{
    /// <summary>Matches so far.</summary>
    public long Matches { get; init; }

    /// <summary>Records that were looked at.</summary>
    public long RecordsSearched { get; init; }

    /// <summary>Of how many. It falls when the search finds that records were compacted away or deleted.</summary>
    public long RecordsTotal { get; init; }

    /// <summary>Bytes that were looked at, as they are stored.</summary>
    public long BytesSearched { get; init; }

    /// <summary>Of about how many, judged by the records so far; 0 before the first one.</summary>
    public long BytesTotal => RecordsSearched == 0 ? 0 : (long)(BytesSearched * ((double)RecordsTotal / RecordsSearched));

    /// <summary>Records that were deleted after the search began and before it got to them.</summary>
    public long RecordsDeleted { get; init; }

    /// <summary>The part that is done, from 0 to 1.</summary>
    public double Fraction { get; init; }

    /// <summary>True in the last event of a search that was neither cancelled nor failed.</summary>
    public bool IsFinished { get; init; }

    /// <summary>True when the search has ended at <see cref="SearchQuery.Limit"/>: there may be more matches.</summary>
    public bool IsLimitReached { get; init; }
}
