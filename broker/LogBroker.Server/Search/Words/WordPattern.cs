using System.Text;

namespace LogBroker.Server;

/// <summary>Words that must follow each other with only signs between them, in any case. Immutable.</summary>
internal sealed class WordPattern
{
    private const int PrecheckedWordsMax = 4;

    private readonly byte[][] _words;
    private readonly bool _isPrefix;
    private readonly TextPattern[] _prechecks;

    /// <param name="text">Has at least one word.</param>
    /// <param name="isPrefix">True if the last word may be longer in the record.</param>
    public WordPattern(string text, bool isPrefix)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        var words = new List<byte[]>();
        for (var cursor = new WordCursor(UpperCase.Of(bytes, new byte[UpperCase.BytesMax(bytes.Length)])); cursor.MoveNext();)
        {
            words.Add(cursor.Current.ToArray());
        }

        (_words, _isPrefix) = ([.. words], isPrefix);

        // The last word first: in an id such as customer-4711 it is the rarest.
        _prechecks = [.. words.TakeLast(PrecheckedWordsMax).Reverse().Select(static word => new TextPattern(word, ignoresCase: true))];
    }

    /// <summary>The words that every match has in full, in upper case.</summary>
    public IEnumerable<byte[]> WholeWords => _words.SkipLast(_isPrefix ? 1 : 0);

    /// <summary>A fast pre-check: false only when a word occurs nowhere in the bytes, neither literally nor escaped.</summary>
    public bool MayOccurIn(ReadOnlySpan<byte> bytes)
    {
        foreach (TextPattern word in _prechecks)
        {
            if (!word.MayOccurIn(bytes))
            {
                return false;
            }
        }

        return true;
    }

    public bool OccursIn(ReadOnlySpan<byte> bytes)
    {
        using var normalized = new NormalizedText(bytes);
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
