using System.Text;

namespace LogBroker.Protocol;

/// <summary>The part of a record that a condition tests.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SearchPart
{
    /// <summary>The key.</summary>
    Key,

    /// <summary>The value.</summary>
    Value,

    /// <summary>The values of the headers with one name.</summary>
    Header,
}

/// <summary>The comparison that a condition applies to a field.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SearchOperator
{
    /// <summary><c>exists</c>; negated, <c>missing</c>.</summary>
    Exists,

    /// <summary><c>=</c>; negated, <c>!=</c>.</summary>
    Equal,

    /// <summary><c>contains</c>; negated, <c>!contains</c>.</summary>
    Contains,

    /// <summary><c>&lt;</c>, of numbers or times.</summary>
    Less,

    /// <summary><c>&lt;=</c>, of numbers or times.</summary>
    LessOrEqual,

    /// <summary><c>&gt;</c>, of numbers or times.</summary>
    Greater,

    /// <summary><c>&gt;=</c>, of numbers or times.</summary>
    GreaterOrEqual,

    /// <summary><c>in</c>; negated, <c>not in</c>.</summary>
    In,

    /// <summary><c>between</c>, of numbers or times and including both ends; negated, <c>not between</c>.</summary>
    Between,
}

/// <summary>One step of the path to a JSON field.</summary>
/// <param name="Name">A member of an object; null for a step into an array.</param>
/// <param name="Index">An element of an array, from 0; null for any.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SearchStep(string? Name, int? Index);

/// <summary>
/// One condition of a search, such as <c>key = k1</c>, <c>header.source contains web</c>, <c>value.items[0].price &gt;= 9.5</c> or
/// <c>value.error exists</c>. Immutable.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SearchCondition
{
    internal SearchCondition()
    {
    }

    /// <summary>The part of the record.</summary>
    public SearchPart Part { get; internal init; }

    /// <summary>The name of the header; empty for the other parts.</summary>
    public string HeaderName { get; internal init; } = "";

    /// <summary>The path to a field of the part's JSON; empty for the whole part.</summary>
    public IReadOnlyList<SearchStep> Path { get; internal init; } = [];

    /// <summary>The part that must be decoded to follow <see cref="Path"/>; none for a header, or a whole key or value.</summary>
    public SchemaParts DecodedPart => Part switch
    {
        SearchPart.Key when Path.Count > 0 => SchemaParts.Key,
        SearchPart.Value when Path.Count > 0 => SchemaParts.Value,
        _ => SchemaParts.None,
    };

    /// <summary>The field as it was written.</summary>
    public string FieldSource { get; internal init; } = "";

    /// <summary>The comparison.</summary>
    public SearchOperator Operator { get; internal init; }

    /// <summary>True when the condition holds for exactly the records for which <see cref="Operator"/> does not.</summary>
    public bool IsNegated { get; internal init; }

    /// <summary>The value to compare with: text as UTF-8, or the bytes after <c>hex:</c>.</summary>
    public ReadOnlyMemory<byte> Operand { get; internal init; }

    /// <summary>The upper end of <c>between</c>; <see cref="Operand"/> is the lower one.</summary>
    public ReadOnlyMemory<byte> UpperOperand { get; internal init; }

    /// <summary>For <c>in</c>, a condition with <c>=</c> for each operand.</summary>
    public IReadOnlyList<SearchCondition> Alternatives { get; internal init; } = [];

    /// <summary>True when the operand was written as <c>hex:</c>.</summary>
    public bool IsBinary { get; internal init; }

    /// <summary>Parses one condition, or several with <c>and</c> between them. Blank text has none.</summary>
    /// <exception cref="SearchSyntaxException">The text is invalid.</exception>
    public static IReadOnlyList<SearchCondition> Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new ConditionParser(text).ReadConditions();
    }

    /// <summary>Parses the path to a JSON field as it stands after <c>value.</c> in a condition, such as <c>items[0].sku</c>.</summary>
    /// <exception cref="SearchSyntaxException">The text is invalid.</exception>
    public static IReadOnlyList<SearchStep> ParsePath(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new ConditionParser(text).ReadWholePath();
    }

    /// <summary>Any text in quotes, for use as an operand or a name in a condition.</summary>
    public static string Quote(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new StringBuilder(text).Replace("\\", "\\\\").Replace("\"", "\\\"").Insert(0, '"').Append('"').ToString();
    }
}
