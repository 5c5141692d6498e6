using System.Runtime.CompilerServices;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>Cuts UTF-8 into words, for queries, records and the index alike (I2). Bytes that are not UTF-8 are signs.</summary>
internal ref struct WordCursor(ReadOnlySpan<byte> text, int at = 0)
{
    private readonly ReadOnlySpan<byte> _text = text;

    public int Start { get; private set; }

    public int End { get; private set; } = at;

    /// <summary>True if the word is a character of a script without spaces, which no neighbour can extend.</summary>
    public bool IsCharacter { get; private set; }

    public readonly ReadOnlySpan<byte> Current => _text[Start..End];

    /// <summary>True if the character at this position, which is not a sign, is the first of its word.</summary>
    public static bool IsWordStart(ReadOnlySpan<byte> text, int at)
    {
        _ = Rune.DecodeLastFromUtf8(text[..at], out Rune before, out _);
        return SearchWords.KindOf(before) != SearchCharKind.Letter || KindAt(text, at, out _) == SearchCharKind.Word;
    }

    public bool MoveNext()
    {
        ReadOnlySpan<byte> text = _text;
        int at = End;
        SearchCharKind kind = SearchCharKind.Sign;
        int length = 0;
        while (at < text.Length && (kind = KindAt(text, at, out length)) == SearchCharKind.Sign)
        {
            at += length;
        }

        if (kind == SearchCharKind.Sign)
        {
            return false;
        }

        Start = at;
        IsCharacter = kind == SearchCharKind.Word;
        do
        {
            at += length;
        }
        while (kind == SearchCharKind.Letter && at < text.Length && KindAt(text, at, out length) == kind);

        End = at;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static SearchCharKind KindAt(ReadOnlySpan<byte> text, int at, out int length)
    {
        if (text[at] < 0x80)
        {
            length = 1;
            return char.IsAsciiLetterOrDigit((char)text[at]) ? SearchCharKind.Letter : SearchCharKind.Sign;
        }

        _ = Rune.DecodeFromUtf8(text[at..], out Rune rune, out length);
        return SearchWords.KindOf(rune);
    }
}
