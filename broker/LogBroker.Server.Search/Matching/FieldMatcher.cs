using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>Selects the key, the value or headers of a record, for a test of them or of their JSON fields. Immutable.</summary>
internal abstract class FieldMatcher(SearchCondition field, bool isNegated = false) : IRecordMatcher
{
    /// <summary>Enough for the longest time with its signs escaped.</summary>
    private const int TimeBytesMax = 96;

    private readonly SearchPart _part = field.Part;
    private readonly SchemaParts _decodedPart = field.DecodedPart;
    private readonly byte[] _headerName = Encoding.UTF8.GetBytes(field.HeaderName);

    /// <summary>Empty for the whole key, value or header.</summary>
    protected JsonStep[] Path { get; } = [.. field.Path.Select(static step => new JsonStep(
        step.Name is null ? null : new TextPattern(Encoding.UTF8.GetBytes(step.Name), ignoresCase: false),
        step.Index ?? (int.TryParse(step.Name, NumberStyles.None, CultureInfo.InvariantCulture, out int index) ? index : -1)))];

    public abstract bool MayMatch(ReadOnlySpan<byte> records);

    public bool Matches(in RecordParts record) => isNegated != _part switch
    {
        SearchPart.Key => !record.Key.IsNull && MatchesPart(record.Key.Span),
        SearchPart.Value => !record.Value.IsNull && MatchesPart(record.Value.Span),
        _ => MatchesHeaders(record.Headers),
    };

    public bool? MatchesWithout(in RecordParts record, SchemaParts undecoded) =>
        (undecoded & _decodedPart) == SchemaParts.None ? Matches(record) : null;

    /// <summary>Tests the raw text of one JSON value. Negation is left to <see cref="Matches"/>.</summary>
    public abstract bool MatchesField(ReadOnlySpan<byte> json);

    /// <summary>Tests a key, a value or the value of a header.</summary>
    protected abstract bool MatchesPart(ReadOnlySpan<byte> bytes);

    /// <summary>The result for a header that has the name and a null value.</summary>
    protected virtual bool MatchesNullHeader() => false;

    protected static bool IsString(ReadOnlySpan<byte> bytes) => bytes is [(byte)'"', .., (byte)'"'];

    /// <summary>Reads a number, quoted or not.</summary>
    protected static bool TryReadNumber(ReadOnlySpan<byte> bytes, out NumberText number) =>
        NumberText.TryParse(Unquoted(bytes), out number);

    /// <summary>Reads a time, quoted or not.</summary>
    protected static Int128? TimeIn(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> text = Unquoted(bytes);
        return text.Length <= TimeBytesMax ? SearchTime.Parse(JsonEscapes.Unescape(text, stackalloc byte[TimeBytesMax])) : null;
    }

    private static ReadOnlySpan<byte> Unquoted(ReadOnlySpan<byte> bytes)
    {
        bytes = bytes[Ascii.Trim(bytes)];
        return IsString(bytes) ? bytes[1..^1] : bytes;
    }

    private bool MatchesHeaders(HeaderCursor headers)
    {
        while (headers.MoveNext())
        {
            if (headers.Name.SequenceEqual(_headerName) && (headers.Value.IsNull ? MatchesNullHeader() : MatchesPart(headers.Value.Span)))
            {
                return true;
            }
        }

        return false;
    }
}

/// <summary>Finds words in a field, as in <c>value.message:timeout</c>. Immutable.</summary>
internal sealed class FieldWordsMatcher(SearchCondition field, WordPattern words) : FieldMatcher(field)
{
    public override bool MayMatch(ReadOnlySpan<byte> records) => words.MayOccurIn(records);

    public override bool MatchesField(ReadOnlySpan<byte> json) => words.OccursIn(json);

    /// <summary>The whole part must have the words too, because a field of damaged JSON can end inside a word of the index (I1).</summary>
    protected override bool MatchesPart(ReadOnlySpan<byte> bytes) =>
        (Path.Length == 0 || JsonWalk.AnyFieldMatches(bytes, Path, this)) && words.OccursIn(bytes);
}
