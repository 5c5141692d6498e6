using System.Collections.ObjectModel;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The filter and range of a search. A record matches if the query, the text and all conditions do; without any of them all records match.
/// </summary>
public sealed record SearchQuery
{
    /// <summary>
    /// Words, phrases and conditions, such as <c>timeout (payment or refund) not value.total &lt; 100</c>. Words ignore case. Records with
    /// a schema are searched as JSON. <see cref="SearchExpression.Parse"/> validates a query in advance.
    /// </summary>
    public string Query { get; init; } = "";

    /// <summary>
    /// Literal text (not a pattern) that must occur in the key, the value, or the name or value of a header. JSON-escaped occurrences match
    /// too.
    /// </summary>
    public string Text { get; init; } = "";

    /// <summary>
    /// Conditions, such as <c>key = k1</c>, <c>header.source != web</c> or <c>value.total &gt; 100 and value.note contains "too late"</c>.
    /// <see cref="SearchCondition.Parse"/> validates one in advance, and <see cref="SearchCondition.Quote"/> escapes an operand.
    /// </summary>
    public IReadOnlyList<string> Where { get; init; } = [];

    /// <summary>True compares the text and the operands case-insensitively. Field and header names stay case-sensitive.</summary>
    public bool IgnoreCase { get; init; }

    /// <summary>
    /// True searches keys and values that have a schema in the registry as JSON, as a <see cref="Query"/> or a condition on a JSON field
    /// does anyway. Matches are returned as they are stored.
    /// </summary>
    public bool Decode { get; init; }

    /// <summary>
    /// True returns the newest matches first: each partition from its end, merged by timestamp. The brokers read only as far back as the
    /// matches that you take require.
    /// </summary>
    public bool NewestFirst { get; init; }

    /// <summary>Where to start in every partition. An offset after the end finds nothing. Default: the start.</summary>
    public Position From { get; init; }

    /// <summary>Start offsets by partition, which override <see cref="From"/>.</summary>
    public IReadOnlyDictionary<int, long> FromOffsets { get; init; } = ReadOnlyDictionary<int, long>.Empty;

    /// <summary>
    /// Where to stop in every partition; at the latest at its end when the search starts, which is the default. A time selects all records
    /// with an earlier timestamp (and not before <see cref="From"/>, if that is a time), in any log order.
    /// </summary>
    public Position Until { get; init; } = Position.End;

    /// <summary>End offsets (exclusive) by partition, which apply in addition to <see cref="Until"/>.</summary>
    public IReadOnlyDictionary<int, long> UntilOffsets { get; init; } = ReadOnlyDictionary<int, long>.Empty;

    /// <summary>True lets <c>SearchAsync</c> continue despite <see cref="SearchProgress.HasGap"/>. Default false: it throws.</summary>
    public bool AllowGaps { get; init; }

    /// <summary>The partitions to search; null for all.</summary>
    public IReadOnlyCollection<int>? Partitions { get; init; }

    /// <summary>The search ends after this many matches, from 1; null finds all.</summary>
    public long? Limit { get; init; }

    internal void Validate()
    {
        ArgumentNullException.ThrowIfNull(Text);
        ArgumentNullException.ThrowIfNull(Where);
        ArgumentNullException.ThrowIfNull(FromOffsets);
        ArgumentNullException.ThrowIfNull(UntilOffsets);
        _ = SearchExpression.Parse(Query);
        Check.Range(Text.Length, 0, Limits.SearchTextCharsMax, "the length of the text");
        int conditions = Where.Sum(static where => SearchCondition.Parse(where).Count);
        Check.Range(conditions, 0, Limits.SearchConditionsMax, "the number of conditions");
        Check.Range(Limit ?? 1, 1, long.MaxValue, nameof(Limit));
    }
}
