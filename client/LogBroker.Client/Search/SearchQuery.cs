using System.Collections.ObjectModel;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// What a search looks for, and where. A record matches when the text and all conditions hold; without any, every record does.
/// </summary>
public sealed record SearchQuery
{
    /// <summary>
    /// Text that must occur in the key, the value, or the name or value of a header. It is no pattern. It is also found where JSON has
    /// escaped it.
    /// </summary>
    public string Text { get; init; } = "";

    /// <summary>
    /// Conditions, such as <c>key = k1</c>, <c>header.source != web</c> or <c>value.total &gt; 100 and value.note contains "too late"</c>.
    /// <see cref="SearchCondition.Parse"/> checks one ahead of a search, and <see cref="SearchCondition.Quote"/> makes any text fit in.
    /// </summary>
    public IReadOnlyList<string> Where { get; init; } = [];

    /// <summary>True: upper and lower case are the same in the text and the operands. Names of fields and headers stay exact.</summary>
    public bool IgnoreCase { get; init; }

    /// <summary>Where to begin, in every partition. An offset outside of a partition means its nearest end. Default: the start.</summary>
    public Position From { get; init; }

    /// <summary>Offsets to begin at, by partition, in the place of <see cref="From"/>.</summary>
    public IReadOnlyDictionary<int, long> FromOffsets { get; init; } = ReadOnlyDictionary<int, long>.Empty;

    /// <summary>
    /// Where to end, in every partition; at the latest where it ends when the search begins, which is the default. A time selects the
    /// records with an earlier timestamp (and, when <see cref="From"/> is a time, not before that one), in whatever order they lie.
    /// </summary>
    public Position Until { get; init; } = Position.End;

    /// <summary>Some partitions, or (null) all.</summary>
    public IReadOnlyCollection<int>? Partitions { get; init; }

    /// <summary>The search ends after so many matches, from 1; null finds all.</summary>
    public long? Limit { get; init; }

    internal void Validate()
    {
        ArgumentNullException.ThrowIfNull(Text);
        ArgumentNullException.ThrowIfNull(Where);
        ArgumentNullException.ThrowIfNull(FromOffsets);
        Check.Range(Text.Length, 0, Limits.SearchTextCharsMax, "the length of the text");
        int conditions = Where.Sum(static where => SearchCondition.Parse(where).Count);
        Check.Range(conditions, 0, Limits.SearchConditionsMax, "the number of conditions");
        Check.Range(Limit ?? 1, 1, long.MaxValue, nameof(Limit));
    }
}
