using System.Text;

namespace LogBroker.Cli;

/// <summary>A command line up to the cursor, split into words as a shell would. The only expansion is <c>~/</c>.</summary>
/// <param name="Words">The finished words, without the program's name.</param>
/// <param name="Current">The word at the cursor, without its quotes; empty between words.</param>
/// <param name="OpenQuote">The quote that this word has opened, or null.</param>
internal sealed record TypedLine(IReadOnlyList<string> Words, string Current, char? OpenQuote)
{
    /// <summary>Splits a line.</summary>
    /// <param name="line">From the program's name to the cursor.</param>
    /// <param name="escape">The escape character: a backslash, or PowerShell's backtick.</param>
    /// <param name="home">The home directory that <c>~</c> expands to, or null.</param>
    public static TypedLine Parse(string line, char escape, string? home)
    {
        var words = new List<string>();
        StringBuilder? word = null;
        char? quote = null;
        for (int i = 0; i < line.Length; i++)
        {
            char c = line[i];
            if (quote is null && char.IsWhiteSpace(c))
            {
                words.AddRange(word is null ? [] : [word.ToString()]);
                word = null;
                continue;
            }

            bool isHome = word is null && home is not null && line.AsSpan(i).StartsWith("~/");
            word ??= new StringBuilder();
            if (c == quote || (quote is null && c is '\'' or '"'))
            {
                quote = quote is null ? c : null;
            }
            else if (c == escape && quote != '\'')
            {
                word.Append(++i < line.Length ? line.AsSpan(i, 1) : "");
            }
            else
            {
                word.Append(isHome ? home : line.AsSpan(i, 1));
            }
        }

        return new TypedLine([.. words.Skip(1)], word?.ToString() ?? "", quote);
    }
}
