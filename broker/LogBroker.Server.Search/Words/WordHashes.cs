using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>Computes the entries of a search index. Pure. Rules: docs/internals/search.md.</summary>
internal static class WordHashes
{
    /// <summary>
    /// Raise the first number when the same record gives other hashes, also through a change of the decoder. The runtime counts too,
    /// because its Unicode tables define letters and their case.
    /// </summary>
    public static int Version => (2 * 1000) + Environment.Version.Major;

    /// <summary>Hashes a word in upper case. The multiplication spreads the checksum into the high bits, which the index keeps.</summary>
    public static uint Of(ReadOnlySpan<byte> word) => unchecked(Crc32C.Compute(word) * 0x9E3779B1);

    /// <summary>Reports the entries of a key, value or header: as it is displayed for words, and literally for text and <c>=</c>.</summary>
    public static void AddAll(ReadOnlySpan<byte> bytes, Action<uint> add)
    {
        using var displayed = new NormalizedText(bytes, asDisplayed: true);
        AddWords(displayed.Bytes, add);
        if (!displayed.IsLiteral)
        {
            AddLiteral(bytes, add);
        }
    }

    /// <summary>Reports the entries that every record with these bytes as a field has.</summary>
    public static void AddLiteral(ReadOnlySpan<byte> bytes, Action<uint> add)
    {
        using var literal = new NormalizedText(bytes, asDisplayed: false);
        AddWords(literal.Bytes, add);
    }

    /// <summary>Reports each word, and each whole run of words that a dot, dash or colon joins (I4).</summary>
    private static void AddWords(ReadOnlySpan<byte> text, Action<uint> add)
    {
        int runStart = 0;
        int runEnd = 0;
        int runWords = 0;
        for (var words = new WordCursor(text); words.MoveNext();)
        {
            add(Of(words.Current));
            if (runWords == 0 || words.Start != runEnd + 1 || text[runEnd] is not ((byte)'.' or (byte)'-' or (byte)':'))
            {
                AddRun(text[runStart..runEnd], runWords, add);
                runStart = words.Start;
                runWords = 0;
            }

            runEnd = words.End;
            runWords++;
        }

        AddRun(text[runStart..runEnd], runWords, add);
    }

    /// <summary>Leaves out decimal fractions: they are many, and an equal number in a JSON field may be written otherwise.</summary>
    private static void AddRun(ReadOnlySpan<byte> run, int words, Action<uint> add)
    {
        if (words > 2 || (words == 2 && !NumberText.TryParse(run, out _)))
        {
            add(Of(run));
        }
    }
}
