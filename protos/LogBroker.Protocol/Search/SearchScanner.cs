using System.Globalization;
using System.Text;

namespace LogBroker.Protocol;

/// <summary>A position in a query or a condition, from which a parser reads words and quoted text. Used once.</summary>
/// <param name="text">The input.</param>
/// <param name="what">Its name in errors.</param>
internal abstract class SearchScanner(string text, string what)
{
    protected string Text { get; } = text;

    protected int At { get; set; }

    protected char Next => At < Text.Length ? Text[At] : '\0';

    protected void CheckLength()
    {
        if (Text.Length > Limits.SearchTextCharsMax)
        {
            throw SyntaxError(Limits.SearchTextCharsMax, $"it has {Text.Length} characters; use at most {Limits.SearchTextCharsMax}");
        }
    }

    protected void RejectTypographicQuote()
    {
        if (Next is '\u201C' or '\u201E' or '\u2018')
        {
            throw SyntaxError(At, "this is a typographic quote; write \" or '");
        }
    }

    protected string ReadQuoted()
    {
        int start = At;
        char quote = Text[At++];
        var content = new StringBuilder();
        while (!TryConsume(quote))
        {
            if (At == Text.Length)
            {
                throw SyntaxError(start, "this quote is not closed");
            }

            content.Append(quote == '"' && Next == '\\' ? ReadEscape() : Text[At++]);
        }

        return content.ToString();
    }

    private char ReadEscape()
    {
        int start = At++;
        int known = "\"\\/bfnrt".IndexOf(Next, StringComparison.Ordinal);
        if (known >= 0)
        {
            At++;
            return "\"\\/\b\f\n\r\t"[known];
        }

        if (TryConsume('u') && At + 4 <= Text.Length
            && ushort.TryParse(Text.AsSpan(At, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort code))
        {
            At += 4;
            return (char)code;
        }

        throw SyntaxError(start, "invalid JSON escape; write \\\\ for a backslash, or use single quotes");
    }

    protected string ReadWord(string delimiters)
    {
        int start = At;
        while (At < Text.Length && !char.IsWhiteSpace(Next) && !delimiters.Contains(Next, StringComparison.Ordinal))
        {
            At++;
        }

        return Text[start..At];
    }

    protected bool TryConsume(char expected)
    {
        bool isThere = Next == expected;
        if (isThere)
        {
            At++;
        }

        return isThere;
    }

    /// <summary>False at the end of the text.</summary>
    protected bool SkipSpace()
    {
        while (char.IsWhiteSpace(Next))
        {
            At++;
        }

        return At < Text.Length;
    }

    protected SearchSyntaxException SyntaxError(int index, string problem) => new(what, Text, index, problem);
}
