using System.Text;

namespace LogBroker.Server.Search;

/// <summary>Words that must follow each other with only signs between them, in any case. Immutable.</summary>
internal sealed class WordPattern
{
    private const int PrecheckedWordsMax = 4;

    private static readonly TextPattern DotAbove = new("\u0307"u8, ignoresCase: false);

    private readonly byte[][] _words;
    private readonly bool _isPrefix;
    private readonly (TextPattern Word, bool IsAscii, bool HasI)[] _prechecks;

    /// <param name="text">Has at least one word.</param>
    /// <param name="isPrefix">True if the last word may be longer in the record.</param>
    public WordPattern(string text, bool isPrefix)
    {
        Span<byte> bytes = Composition.Apply(Encoding.UTF8.GetBytes(text));
        var words = new List<byte[]>();
        for (var cursor = new WordCursor(UpperCase.Of(bytes, new byte[UpperCase.BytesMax(bytes.Length)])); cursor.MoveNext();)
        {
            words.Add(cursor.Current.ToArray());
        }

        _words = [.. words];
        _isPrefix = isPrefix;

        // The last word first: in an id such as customer-4711 it is the rarest.
        _prechecks =
        [
            .. words.TakeLast(PrecheckedWordsMax).Reverse()
                .Select(static word => (new TextPattern(word, ignoresCase: true), Ascii.IsValid(word), word.Contains((byte)'I'))),
        ];
    }

    /// <summary>The words that every match has in full, in upper case.</summary>
    public IEnumerable<byte[]> WholeWords => _words.SkipLast(_isPrefix ? 1 : 0);

    /// <summary>A fast pre-check: false only when a word occurs nowhere in the bytes, neither literally, escaped nor decomposed.</summary>
    public bool MayOccurIn(ReadOnlySpan<byte> bytes)
    {
        foreach ((TextPattern word, bool isAscii, bool hasI) in _prechecks)
        {
            // An I with a separate dot is the Turkish İ, the only composed letter that equals one of ASCII.
            if (!word.MayOccurIn(bytes) && !(isAscii ? hasI && DotAbove.MayOccurIn(bytes) : Composition.MayApplyTo(bytes)))
            {
                return false;
            }
        }

        return true;
    }

    public bool OccursIn(ReadOnlySpan<byte> bytes)
    {
        using var normalized = new NormalizedText(bytes, asDisplayed: true);
        ReadOnlySpan<byte> text = normalized.Bytes;
        for (int at = 0; text[at..].IndexOf(_words[0]) is >= 0 and var distance;)
        {
            var cursor = new WordCursor(text, at + distance);
            cursor.MoveNext();
            if (WordCursor.IsWordStart(text, at + distance) && MatchesFrom(cursor))
            {
                return true;
            }

            at = cursor.End;
        }

        return false;
    }

    private bool MatchesFrom(WordCursor cursor)
    {
        for (int i = 0; i < _words.Length - 1; i++)
        {
            if (!cursor.Current.SequenceEqual(_words[i]) || !cursor.MoveNext())
            {
                return false;
            }
        }

        return _isPrefix ? cursor.Current.StartsWith(_words[^1]) : cursor.Current.SequenceEqual(_words[^1]);
    }
}
