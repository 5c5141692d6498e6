using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>Tests records against one condition, by the rules of docs/guides/search.md. Immutable.</summary>
internal sealed class ConditionMatcher : IRecordMatcher
{
    private readonly SearchPart _part;
    private readonly SearchOperator _operator;
    private readonly bool _isNegated;
    private readonly byte[] _headerName;
    private readonly JsonStep[] _path;
    private readonly byte[] _operand;
    private readonly TextPattern _text;

    /// <summary>Set when a JSON field is compared for equality with a number, which JSON can write in many ways.</summary>
    private readonly DigitPattern? _digits;

    public ConditionMatcher(SearchCondition condition, bool ignoresCase)
    {
        _part = condition.Part;
        _operator = condition.Operator;
        _isNegated = condition.IsNegated;
        _headerName = Encoding.UTF8.GetBytes(condition.HeaderName);
        _path = [.. condition.Path.Select(static step => new JsonStep(
            step.Name is null ? null : new TextPattern(Encoding.UTF8.GetBytes(step.Name), ignoresCase: false),
            step.Index ?? (int.TryParse(step.Name, NumberStyles.None, CultureInfo.InvariantCulture, out int index) ? index : -1)))];
        _operand = condition.Operand.ToArray();
        _text = new TextPattern(_operand, ignoresCase, condition.IsBinary);
        if (_operator == SearchOperator.Equal && _path.Length > 0 && NumberText.TryParse(_operand, out NumberText number))
        {
            _digits = new DigitPattern(number);
        }
    }

    public bool MayMatch(ReadOnlySpan<byte> records) =>
        _isNegated
        || _operator is not (SearchOperator.Equal or SearchOperator.Contains)
        || (_digits is null ? _text.MayOccurIn(records) : _digits.MayOccurIn(records) || _text.MayBeEscapedIn(records));

    public bool Matches(in RecordParts record) => _isNegated != _part switch
    {
        SearchPart.Key => HoldsForPart(record.Key),
        SearchPart.Value => HoldsForPart(record.Value),
        _ => HoldsForHeaders(record.Headers),
    };

    /// <summary>Tests the raw text of one JSON value. Negation is left to <see cref="Matches"/>.</summary>
    public bool MatchesField(ReadOnlySpan<byte> json) => (_operator, IsString(json)) switch
    {
        (SearchOperator.Equal, true) => _text.EqualsJsonString(json[1..^1]),
        (SearchOperator.Equal, false) => _digits is null ? _text.EqualsBytes(json) : CompareNumber(json) == 0,
        (SearchOperator.Contains, true) => _text.OccursInString(json[1..^1]),
        _ => HoldsForBytes(json),
    };

    private static bool IsString(ReadOnlySpan<byte> bytes) => bytes is [(byte)'"', .., (byte)'"'];

    private bool HoldsForHeaders(HeaderCursor headers)
    {
        while (headers.MoveNext())
        {
            if (headers.Name.SequenceEqual(_headerName) && (_operator == SearchOperator.Exists || HoldsForPart(headers.Value)))
            {
                return true;
            }
        }

        return false;
    }

    private bool HoldsForPart(OptionalBytes part) =>
        !part.IsNull && (_path.Length == 0 ? HoldsForBytes(part.Span) : JsonWalk.AnyFieldMatches(part.Span, _path, this));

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
