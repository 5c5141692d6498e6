namespace LogBroker.Client;

/// <summary>The number of matches whose timestamps lie in one interval.</summary>
/// <param name="StartMs">The start of the interval, a multiple of its length. Milliseconds since 1970-01-01.</param>
/// <param name="Count">The matches, at least 1.</param>
public readonly record struct SearchCount(long StartMs, long Count);

/// <summary>The matches that a search has counted so far.</summary>
/// <param name="Intervals">The intervals that have matches, oldest first.</param>
/// <param name="Progress">The progress of the search. The counts are exact once it is finished.</param>
public sealed record SearchCounts(IReadOnlyList<SearchCount> Intervals, SearchProgress Progress);
