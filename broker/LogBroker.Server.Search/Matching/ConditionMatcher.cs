using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>Tests records against one condition, by the rules of docs/guides/search.md. Immutable.</summary>
internal sealed class ConditionMatcher : FieldMatcher
{
    private readonly SearchOperator _operator;
    private readonly bool _isNegated;
    private readonly byte[] _operand;
    private readonly byte[] _upperOperand;
    private readonly TextPattern _text;

    /// <summary>Set when the operands are compared as times.</summary>
    private readonly Int128? _time;
    private readonly Int128? _upperTime;

    /// <summary>Set when a JSON field is compared for equality with a number, which JSON can write in many ways.</summary>
    private readonly DigitPattern? _digits;

    public ConditionMatcher(SearchCondition condition, bool ignoresCase)
        : base(condition, condition.IsNegated)
    {
        _operator = condition.Operator;
        _isNegated = condition.IsNegated;
        _operand = condition.Operand.ToArray();
        _upperOperand = condition.UpperOperand.ToArray();
        _time = TimeOf(condition);
        _upperTime = SearchTime.Parse(_upperOperand);
        _text = new TextPattern(_operand, ignoresCase, condition.IsBinary);
        if (_operator == SearchOperator.Equal && Path.Length > 0 && NumberText.TryParse(_operand, out NumberText number))
        {
            _digits = new DigitPattern(number);
        }
    }

    /// <summary>The operand if it is compared as a time. For <c>=</c> that needs a JSON field, and a time of day.</summary>
    public static Int128? TimeOf(SearchCondition condition) => condition switch
    {
        { IsBinary: true } or { Operator: SearchOperator.Contains } => null,
        { Operator: SearchOperator.Equal } and ({ Path: [] } or { Operand.Length: <= SearchTime.DateBytes }) => null,
        _ => SearchTime.Parse(condition.Operand.Span),
    };

    public override bool MayMatch(ReadOnlySpan<byte> records) =>
        _isNegated
        || _time is not null
        || _operator is not (SearchOperator.Equal or SearchOperator.Contains)
        || (_digits is null ? _text.MayOccurIn(records) : _digits.MayOccurIn(records) || _text.MayBeEscapedIn(records));

    public override bool MatchesField(ReadOnlySpan<byte> json) => (_operator, IsString(json)) switch
    {
        (SearchOperator.Equal, _) when _time is not null => Compare(json, _operand, _time) == 0,
        (SearchOperator.Equal, true) => _text.EqualsJsonString(json[1..^1]),
        (SearchOperator.Equal, false) => _digits is null ? _text.EqualsBytes(json) : Compare(json, _operand, null) == 0,
        (SearchOperator.Contains, true) => _text.OccursInString(json[1..^1]),
        _ => HoldsForBytes(json),
    };

    protected override bool MatchesPart(ReadOnlySpan<byte> bytes) =>
        Path.Length == 0 ? HoldsForBytes(bytes) : JsonWalk.AnyFieldMatches(bytes, Path, this);

    protected override bool MatchesNullHeader() => _operator == SearchOperator.Exists;

    private bool HoldsForBytes(ReadOnlySpan<byte> bytes) => _operator switch
    {
        SearchOperator.Exists => true,
        SearchOperator.Equal => _text.EqualsBytes(bytes) || (IsString(bytes) && _text.EqualsJsonString(bytes[1..^1])),
        SearchOperator.Contains => _text.OccursIn(bytes),
        SearchOperator.Less => Compare(bytes, _operand, _time) < 0,
        SearchOperator.LessOrEqual => Compare(bytes, _operand, _time) <= 0,
        SearchOperator.Greater => Compare(bytes, _operand, _time) > 0,
        SearchOperator.GreaterOrEqual => Compare(bytes, _operand, _time) >= 0,
        _ => Compare(bytes, _operand, _time) >= 0 && Compare(bytes, _upperOperand, _upperTime) <= 0,
    };

    /// <summary>Compares a field with an operand, or with its time if it is one; null when the field is not of that kind.</summary>
    private static int? Compare(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> operand, Int128? time)
    {
        if (time is not null)
        {
            return TimeIn(bytes)?.CompareTo(time.Value);
        }

        return TryReadNumber(bytes, out NumberText found) && NumberText.TryParse(operand, out NumberText number)
            ? found.Compare(number)
            : null;
    }
}
