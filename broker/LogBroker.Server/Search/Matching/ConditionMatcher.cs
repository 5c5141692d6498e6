using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>Tests records against one condition, by the rules of docs/guides/search.md. Immutable.</summary>
internal sealed class ConditionMatcher : FieldMatcher
{
    private readonly SearchOperator _operator;
    private readonly bool _isNegated;
    private readonly byte[] _operand;
    private readonly TextPattern _text;

    /// <summary>Set when a JSON field is compared for equality with a number, which JSON can write in many ways.</summary>
    private readonly DigitPattern? _digits;

    public ConditionMatcher(SearchCondition condition, bool ignoresCase)
        : base(condition)
    {
        _operator = condition.Operator;
        _isNegated = condition.IsNegated;
        _operand = condition.Operand.ToArray();
        _text = new TextPattern(_operand, ignoresCase, condition.IsBinary);
        if (_operator == SearchOperator.Equal && Path.Length > 0 && NumberText.TryParse(_operand, out NumberText number))
        {
            _digits = new DigitPattern(number);
        }
    }

    public override bool MayMatch(ReadOnlySpan<byte> records) =>
        _isNegated
        || _operator is not (SearchOperator.Equal or SearchOperator.Contains)
        || (_digits is null ? _text.MayOccurIn(records) : _digits.MayOccurIn(records) || _text.MayBeEscapedIn(records));

    public override bool MatchesField(ReadOnlySpan<byte> json) => (_operator, IsString(json)) switch
    {
        (SearchOperator.Equal, true) => _text.EqualsJsonString(json[1..^1]),
        (SearchOperator.Equal, false) => _digits is null ? _text.EqualsBytes(json) : CompareNumber(json) == 0,
        (SearchOperator.Contains, true) => _text.OccursInString(json[1..^1]),
        _ => HoldsForBytes(json),
    };

    protected override bool MatchesPart(ReadOnlySpan<byte> bytes) =>
        Path.Length == 0 ? HoldsForBytes(bytes) : JsonWalk.AnyFieldMatches(bytes, Path, this);

    protected override bool MatchesNullHeader() => _operator == SearchOperator.Exists;

    private static bool IsString(ReadOnlySpan<byte> bytes) => bytes is [(byte)'"', .., (byte)'"'];

    private bool HoldsForBytes(ReadOnlySpan<byte> bytes) => _operator switch
    {
        SearchOperator.Exists => true,
        SearchOperator.Equal => _text.EqualsBytes(bytes) || (IsString(bytes) && _text.EqualsJsonString(bytes[1..^1])),
        SearchOperator.Contains => _text.OccursIn(bytes),
        SearchOperator.Less => CompareNumber(bytes) < 0,
        SearchOperator.LessOrEqual => CompareNumber(bytes) <= 0,
        SearchOperator.Greater => CompareNumber(bytes) > 0,
        _ => CompareNumber(bytes) >= 0,
    };

    /// <summary>Compares a number, quoted or not, with the operand; null when the bytes are not a number.</summary>
    private int? CompareNumber(ReadOnlySpan<byte> bytes)
    {
        bytes = bytes[Ascii.Trim(bytes)];
        return NumberText.TryParse(IsString(bytes) ? bytes[1..^1] : bytes, out NumberText found)
            && NumberText.TryParse(_operand, out NumberText operand)
            ? found.Compare(operand)
            : null;
    }
}
