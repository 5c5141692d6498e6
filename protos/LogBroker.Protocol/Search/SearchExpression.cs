namespace LogBroker.Protocol;

/// <summary>A query such as <c>timeout (payment or refund) not value.total &lt; 100</c>, or a part of one. Immutable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class SearchExpression
{
    private protected SearchExpression(string source) => Source = source;

    /// <summary>This part as it was written.</summary>
    public string Source { get; }

    /// <summary>The terms and comparisons in this part, in the order in which they were written.</summary>
    public IEnumerable<SearchExpression> Leaves => this switch
    {
        SearchGroup group => group.Parts.SelectMany(static part => part.Leaves),
        SearchNegation negation => negation.Negated.Leaves,
        _ => [this],
    };

    /// <summary>The conditions in this part. A field before a colon is the condition that it exists.</summary>
    public IEnumerable<SearchCondition> Conditions =>
        Leaves.Select(static leaf => (leaf as SearchComparison)?.Condition ?? (leaf as SearchTerm)?.Field).OfType<SearchCondition>();

    /// <summary>Parses a query. Returns null for blank text.</summary>
    /// <exception cref="SearchSyntaxException">The text is invalid, too long or too deeply nested.</exception>
    public static SearchExpression? Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new QueryParser(text).ReadAll();
    }
}

/// <summary>Parts joined by <c>and</c> or by <c>or</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SearchGroup : SearchExpression
{
    internal SearchGroup(string source, bool needsAll, IReadOnlyList<SearchExpression> parts)
        : base(source)
    {
        NeedsAll = needsAll;
        Parts = parts;
    }

    /// <summary>True for <c>and</c>, false for <c>or</c>.</summary>
    public bool NeedsAll { get; }

    /// <summary>At least two parts.</summary>
    public IReadOnlyList<SearchExpression> Parts { get; }
}

/// <summary>A part after <c>not</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SearchNegation : SearchExpression
{
    internal SearchNegation(string source, SearchExpression negated)
        : base(source) => Negated = negated;

    /// <summary>The part that must not match.</summary>
    public SearchExpression Negated { get; }
}

/// <summary>A condition within a query. <c>FIELD:*text*</c> is the condition <c>FIELD contains text</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SearchComparison : SearchExpression
{
    internal SearchComparison(string source, SearchCondition condition)
        : base(source) => Condition = condition;

    /// <summary>The condition.</summary>
    public SearchCondition Condition { get; }
}

/// <summary>How a <see cref="SearchTerm"/> is matched.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SearchTermKind
{
    /// <summary>One word, or several in this order with only signs between them.</summary>
    Words,

    /// <summary>As <see cref="Words"/>, but the last word may be longer in the record: <c>time*</c>.</summary>
    Prefix,

    /// <summary>Text anywhere, also inside a word: <c>*4711*</c>.</summary>
    Substring,
}

/// <summary>A word, a phrase, a prefix or a substring.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SearchTerm : SearchExpression
{
    internal SearchTerm(string source, SearchTermKind kind, string text, SearchCondition? field)
        : base(source)
    {
        Kind = kind;
        Text = text;
        Field = field;
    }

    /// <summary>How the text is matched.</summary>
    public SearchTermKind Kind { get; }

    /// <summary>The text, without quotes and stars.</summary>
    public string Text { get; }

    /// <summary>The field before the colon, as the condition that it exists; null for the whole record.</summary>
    public SearchCondition? Field { get; }
}
