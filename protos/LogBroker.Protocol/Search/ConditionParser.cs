using System.Buffers;
using System.Globalization;
using System.Text;

namespace LogBroker.Protocol;

/// <summary>
/// The one parser of conditions. Used once.
/// <code>
///   conditions = condition { "and" condition }
///   condition  = field ( "exists" | "missing" | operator operand )
///   field      = ( "key" | "value" ) { "." name | "[" index "]" | "[*]" } | "header." name
///   operand    = word | "text with JSON's escapes" | 'text as it is' | hex:00ff
/// </code>
/// </summary>
internal class ConditionParser(string text, bool isQuery = false) : SearchScanner(text, isQuery ? "query" : "condition")
{
    private const string Operators = "=, !=, contains, !contains, <, <=, >, >=, exists or missing";
    private const string HexPrefix = "hex:";

    /// <summary>In a query a colon also ends a field, and so does a parenthesis.</summary>
    private string HeaderDelimiters => isQuery ? "=!<>~\"':()" : "=!<>~\"'";

    protected string NameDelimiters => HeaderDelimiters + ".[]";

    public List<SearchCondition> ReadConditions()
    {
        CheckLength();
        var conditions = new List<SearchCondition>();
        while (SkipSpace())
        {
            if (conditions.Count > 0)
            {
                ReadAnd();
            }

            conditions.Add(ReadComparison(ReadField()));
        }

        return conditions;
    }

    /// <summary>Reads a text that is only a path, without a dot before its first name.</summary>
    public List<SearchStep> ReadWholePath()
    {
        List<SearchStep> path = Next == '[' ? ReadPath() : [new SearchStep(ReadName(NameDelimiters), null), .. ReadPath()];
        return At == Text.Length ? path
            : throw SyntaxError(At, "expected a dot, [ or the end; put a name with spaces or signs in quotes");
    }

    private void ReadAnd()
    {
        int start = At;
        switch (ReadWord("").ToUpperInvariant())
        {
            case "AND" or "&&":
                SkipSpace();
                return;
            case "OR" or "||":
                throw SyntaxError(start, "there is no 'or' here: all conditions must hold; a query (--query) has 'or'");
            default:
                throw SyntaxError(start, "expected 'and' or the end; put text with spaces in quotes");
        }
    }

    protected SearchCondition ReadField()
    {
        int start = At;
        switch (ReadWord(NameDelimiters).ToUpperInvariant())
        {
            case "KEY":
                return new SearchCondition { Part = SearchPart.Key, Path = ReadPath() };
            case "VALUE":
                return new SearchCondition { Part = SearchPart.Value, Path = ReadPath() };
            case "HEADER" or "HEADERS":
                return TryConsume('.')
                    ? new SearchCondition { Part = SearchPart.Header, HeaderName = ReadName(HeaderDelimiters) }
                    : throw SyntaxError(At, "expected a dot and the header's name, as in header.source");
            default:
                At = start;
                string name = ReadWord(HeaderDelimiters).TrimStart('$', '.');
                bool isName = name.Length is > 0 and <= Limits.ShownValueCharsMax
                    && name.All(c => char.IsLetterOrDigit(c) || c is '.' or '_');
                throw SyntaxError(start, $"expected key, value, header.NAME, or a JSON field such as value.{(isName ? name : "id")}");
        }
    }

    private List<SearchStep> ReadPath()
    {
        var path = new List<SearchStep>();
        while (Next is '.' or '[')
        {
            if (path.Count == Limits.SearchPathStepsMax)
            {
                throw SyntaxError(At, $"a path may have at most {Limits.SearchPathStepsMax} steps");
            }

            path.Add(Text[At++] == '.' ? new SearchStep(ReadName(NameDelimiters), null) : ReadBrackets());
        }

        return path;
    }

    private SearchStep ReadBrackets()
    {
        int start = At;
        SearchStep step = Next is '"' or '\'' ? new SearchStep(ReadQuoted(), null) : ReadWord(NameDelimiters) switch
        {
            "" or "*" => default,
            string word when int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out int index) => new(null, index),
            _ => throw SyntaxError(start, "expected an index from 0, or * for any element"),
        };
        return TryConsume(']') ? step : throw SyntaxError(At, "expected ]");
    }

    private string ReadName(string delimiters) =>
        Next is '"' or '\'' ? ReadQuoted()
        : ReadWord(delimiters) is { Length: > 0 } name ? name
        : throw SyntaxError(At, "expected a name after the dot; put a name with spaces or signs in quotes");

    protected SearchCondition ReadComparison(SearchCondition field)
    {
        SkipSpace();
        int start = At;
        bool isWord = char.IsAsciiLetter(Next) || (TryConsume('!') && char.IsAsciiLetter(Next));
        while (isWord ? char.IsAsciiLetter(Next) : Next is '=' or '<' or '>' or '~')
        {
            At++;
        }

        (SearchOperator requested, bool isNegated) = Text[start..At].ToUpperInvariant() switch
        {
            "EXISTS" => (SearchOperator.Exists, false),
            "MISSING" or "!EXISTS" => (SearchOperator.Exists, true),
            "=" or "==" => (SearchOperator.Equal, false),
            "!=" => (SearchOperator.Equal, true),
            "CONTAINS" => (SearchOperator.Contains, false),
            "!CONTAINS" => (SearchOperator.Contains, true),
            "<" => (SearchOperator.Less, false),
            "<=" => (SearchOperator.LessOrEqual, false),
            ">" => (SearchOperator.Greater, false),
            ">=" => (SearchOperator.GreaterOrEqual, false),
            _ => throw SyntaxError(start, "expected " + Operators),
        };
        SearchCondition condition = field with { Operator = requested, IsNegated = isNegated };
        return requested == SearchOperator.Exists ? condition : ReadOperand(condition);
    }

    private SearchCondition ReadOperand(SearchCondition condition)
    {
        if (!SkipSpace())
        {
            throw SyntaxError(At, "expected something to compare with; write \"\" for empty text");
        }

        int start = At;
        RejectTypographicQuote();
        bool isQuoted = Next is '"' or '\'';
        string operand = isQuoted ? ReadQuoted() : ReadWord(isQuery ? ")" : "");
        if (At == start)
        {
            throw SyntaxError(start, "expected something to compare with; put text with a parenthesis in quotes");
        }

        bool isBinary = !isQuoted && operand.StartsWith(HexPrefix, StringComparison.Ordinal);
        byte[] bytes = isBinary ? BytesOf(operand, start) : Encoding.UTF8.GetBytes(operand);
        if (condition.Operator is not (SearchOperator.Equal or SearchOperator.Contains) && (isBinary || !NumberText.TryParse(bytes, out _)))
        {
            throw SyntaxError(start, "expected a number such as 100, -0.5 or 1e6: <, <=, > and >= compare numbers only");
        }

        return condition with { Operand = bytes, IsBinary = isBinary };
    }

    private byte[] BytesOf(string operand, int start)
    {
        ReadOnlySpan<char> digits = operand.AsSpan(HexPrefix.Length);
        byte[] bytes = new byte[digits.Length / 2];
        return Convert.FromHexString(digits, bytes, out _, out _) == OperationStatus.Done
            ? bytes
            : throw SyntaxError(start + HexPrefix.Length, "expected pairs of hex digits, as in hex:00ff; put text in quotes");
    }
}
