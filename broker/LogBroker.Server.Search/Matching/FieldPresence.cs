using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>Matches the records that have a condition's field, with a number or a time if it is compared with one. Immutable.</summary>
internal sealed class FieldPresence : FieldMatcher
{
    private readonly bool _needsTime;
    private readonly bool _needsNumber;

    /// <summary>A name that every such record has; null if there is none.</summary>
    private readonly TextPattern? _name;

    public FieldPresence(SearchCondition condition)
        : base(condition)
    {
        bool isText = condition is { Operator: SearchOperator.Contains } or { Operator: SearchOperator.Equal, Path: [] };
        _needsTime = ConditionMatcher.TimeOf(condition) is not null;
        _needsNumber = !isText && NumberText.TryParse(condition.Operand.Span, out _);
        _name = condition.Part == SearchPart.Header
            ? new TextPattern(Encoding.UTF8.GetBytes(condition.HeaderName), ignoresCase: false)
            : Path.LastOrDefault(static step => step is { Name: not null, Index: < 0 }).Name;
        Absence = $"no record that was read has the field {ShownValue.Of(condition.FieldSource)}"
            + (_needsTime ? " with a time as ISO 8601 text; if it holds a number, compare it with a number"
                : _needsNumber ? " with a number; if it holds a time, compare it with one such as 2026-01-15T08:30Z"
                : "");
    }

    /// <summary>The note for a search in which no record has matched this.</summary>
    public string Absence { get; }

    public override bool MayMatch(ReadOnlySpan<byte> records) => _name?.MayOccurIn(records) ?? true;

    public override bool MatchesField(ReadOnlySpan<byte> json) =>
        _needsTime ? TimeIn(json) is not null : !_needsNumber || TryReadNumber(json, out _);

    protected override bool MatchesPart(ReadOnlySpan<byte> bytes) =>
        Path.Length == 0 ? MatchesField(bytes) : JsonWalk.AnyFieldMatches(bytes, Path, this);

    protected override bool MatchesNullHeader() => MatchesField([]);
}
