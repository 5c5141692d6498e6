using System.Buffers;
using System.Text;

namespace LogBroker.Server.Search;

/// <summary>Text or bytes that a search looks for. Text is also found where JSON has escaped it. Immutable.</summary>
internal sealed class TextPattern
{
    private readonly byte[] _bytes;
    private readonly bool _ignoresCase;
    private readonly bool _isAscii;
    private readonly bool _matchesTurkishI;

    /// <summary>The pattern's code points; empty for a binary pattern.</summary>
    private readonly HashSet<int> _runes = [];

    /// <summary>The common prefix of the escapes that can encode one of these characters.</summary>
    private readonly byte[] _escapeStart;

    public TextPattern(ReadOnlySpan<byte> bytes, bool ignoresCase, bool isBinary = false)
    {
        _ignoresCase = ignoresCase && !isBinary;
        _bytes = (_ignoresCase ? UpperCase.Of(bytes, new byte[UpperCase.BytesMax(bytes.Length)]) : bytes).ToArray();
        _isAscii = Ascii.IsValid(_bytes);
        _matchesTurkishI = _ignoresCase && _bytes.Contains((byte)'I');
        _escapeStart =
            (bytes.ContainsAny(JsonEscapes.ShortEscapeChars) ? "\\"u8 : _isAscii && !_matchesTurkishI ? "\\u00"u8 : "\\u"u8).ToArray();
        if (!isBinary)
        {
            _runes.UnionWith(Encoding.UTF8.GetString(_bytes).EnumerateRunes().Select(static rune => rune.Value));
        }
    }

    /// <summary>A fast pre-check: false only when the pattern occurs nowhere in the bytes, neither literally nor escaped.</summary>
    public bool MayOccurIn(ReadOnlySpan<byte> bytes) => Compare(bytes, isWhole: false) || MayBeEscapedIn(bytes);

    /// <summary>True when the bytes contain a JSON escape for one of the pattern's characters.</summary>
    public bool MayBeEscapedIn(ReadOnlySpan<byte> bytes)
    {
        for (int at; _runes.Count > 0 && (at = bytes.IndexOf(_escapeStart)) >= 0; bytes = bytes[(at + 1)..])
        {
            if (JsonEscapes.Read(bytes[at..], out Rune rune) > 0 && _runes.Contains((_ignoresCase ? UpperCase.Of(rune) : rune).Value))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True when the pattern occurs in the bytes, either literally or after unescaping them.</summary>
    public bool OccursIn(ReadOnlySpan<byte> bytes) =>
        Compare(bytes, isWhole: false) || (MayBeEscapedIn(bytes) && CompareUnescaped(bytes, isWhole: false));

    /// <summary>True when the bytes equal the pattern.</summary>
    public bool EqualsBytes(ReadOnlySpan<byte> bytes) => _ignoresCase ? Compare(bytes, isWhole: true) : bytes.SequenceEqual(_bytes);

    /// <summary>True when the unescaped content of a JSON string equals the pattern.</summary>
    public bool EqualsJsonString(ReadOnlySpan<byte> content) =>
        content.Contains((byte)'\\') ? CompareUnescaped(content, isWhole: true) : EqualsBytes(content);

    /// <summary>True when the pattern occurs in the unescaped content of a JSON string.</summary>
    public bool OccursInString(ReadOnlySpan<byte> content) =>
        content.Contains((byte)'\\') ? CompareUnescaped(content, isWhole: false) : Compare(content, isWhole: false);

    private bool CompareUnescaped(ReadOnlySpan<byte> bytes, bool isWhole)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bool isFound = Compare(JsonEscapes.Unescape(bytes, buffer), isWhole);
        ArrayPool<byte>.Shared.Return(buffer);
        return isFound;
    }

    private bool Compare(ReadOnlySpan<byte> bytes, bool isWhole)
    {
        if (!_ignoresCase)
        {
            return CompareExactly(bytes, isWhole);
        }

        bool isAscii = _isAscii && !(_matchesTurkishI && UpperCase.HasTurkishI(bytes));
        byte[] buffer = ArrayPool<byte>.Shared.Rent(isAscii ? bytes.Length : UpperCase.BytesMax(bytes.Length));
        bool isFound = CompareExactly(isAscii ? UpperCase.OfAscii(bytes, buffer) : UpperCase.Of(bytes, buffer), isWhole);
        ArrayPool<byte>.Shared.Return(buffer);
        return isFound;
    }

    private bool CompareExactly(ReadOnlySpan<byte> bytes, bool isWhole) =>
        isWhole ? bytes.SequenceEqual(_bytes) : bytes.IndexOf(_bytes) >= 0;
}
