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
internal sealed class ConditionParser(string text)
{
    private const string Operators = "=, !=, contains, !contains, <, <=, >, >=, exists or missing";
    private const string HexPrefix = "hex:";
    private const string HeaderDelimiters = "=!<>~\"'";
    private const string NameDelimiters = HeaderDelimiters + ".[]";

    private int _at;

    private char Next => _at < text.Length ? text[_at] : '\0';

    public List<SearchCondition> ReadAll()
    {
        if (text.Length > Limits.SearchTextCharsMax)
        {
            throw SyntaxError(Limits.SearchTextCharsMax, $"it has {text.Length} characters; use at most {Limits.SearchTextCharsMax}");
        }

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
        return _at == text.Length ? path
            : throw SyntaxError(_at, "expected a dot, [ or the end; put a name with spaces or signs in quotes");
    }

    private void ReadAnd()
    {
        int start = _at;
        switch (ReadWord("").ToUpperInvariant())
        {
            case "AND" or "&&":
                SkipSpace();
                return;
            case "OR" or "||":
                throw SyntaxError(start, "there is no 'or': all conditions must hold; search once for each case");
            default:
                throw SyntaxError(start, "expected 'and' or the end; put text with spaces in quotes");
        }
    }

    private SearchCondition ReadField()
    {
        int start = _at;
        switch (ReadWord(NameDelimiters).ToUpperInvariant())
        {
            case "KEY":
                return new SearchCondition { Part = SearchPart.Key, Path = ReadPath() };
            case "VALUE":
                return new SearchCondition { Part = SearchPart.Value, Path = ReadPath() };
            case "HEADER" or "HEADERS":
                return TryConsume('.')
                    ? new SearchCondition { Part = SearchPart.Header, HeaderName = ReadName(HeaderDelimiters) }
                    : throw SyntaxError(_at, "expected a dot and the header's name, as in header.source");
            default:
                _at = start;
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
                throw SyntaxError(_at, $"a path may have at most {Limits.SearchPathStepsMax} steps");
            }

            path.Add(text[_at++] == '.' ? new SearchStep(ReadName(NameDelimiters), null) : ReadBrackets());
        }

        return path;
    }

    private SearchStep ReadBrackets()
    {
        int start = _at;
        SearchStep step = Next is '"' or '\'' ? new SearchStep(ReadQuoted(), null) : ReadWord(NameDelimiters) switch
        {
            "" or "*" => default,
            string word when int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out int index) => new(null, index),
            _ => throw SyntaxError(start, "expected an index from 0, or * for any element"),
        };
        return TryConsume(']') ? step : throw SyntaxError(_at, "expected ]");
    }

    private string ReadName(string delimiters) =>
        Next is '"' or '\'' ? ReadQuoted()
        : ReadWord(delimiters) is { Length: > 0 } name ? name
        : throw SyntaxError(_at, "expected a name after the dot; put a name with spaces or signs in quotes");

    private SearchCondition ReadComparison(SearchCondition field)
    {
        SkipSpace();
        int start = _at;
        bool isWord = char.IsAsciiLetter(Next) || (TryConsume('!') && char.IsAsciiLetter(Next));
        while (isWord ? char.IsAsciiLetter(Next) : Next is '=' or '<' or '>' or '~')
        {
            _at++;
        }

        (SearchOperator requested, bool isNegated) = text[start.._at].ToUpperInvariant() switch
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
            throw SyntaxError(_at, "expected something to compare with; write \"\" for empty text");
        }

        int start = _at;
        if (Next is '\u201C' or '\u201E' or '\u2018')
        {
            throw SyntaxError(start, "this is a typographic quote; write \" or '");
        }

        bool isQuoted = Next is '"' or '\'';
        string operand = isQuoted ? ReadQuoted() : ReadWord("");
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

    private string ReadQuoted()
    {
        int start = _at;
        char quote = text[_at++];
        var content = new StringBuilder();
        while (!TryConsume(quote))
        {
            if (_at == text.Length)
            {
                throw SyntaxError(start, "this quote is not closed");
            }

            content.Append(quote == '"' && Next == '\\' ? ReadEscape() : text[_at++]);
        }

        return content.ToString();
    }

    private char ReadEscape()
    {
        int start = _at++;
        int known = "\"\\/bfnrt".IndexOf(Next, StringComparison.Ordinal);
        if (known >= 0)
        {
            _at++;
            return "\"\\/\b\f\n\r\t"[known];
        }

        if (TryConsume('u') && _at + 4 <= text.Length
            && ushort.TryParse(text.AsSpan(_at, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort code))
        {
            _at += 4;
            return (char)code;
        }

        throw SyntaxError(start, "invalid JSON escape; write \\\\ for a backslash, or use single quotes");
    }

    private string ReadWord(string delimiters)
    {
        int start = _at;
        while (_at < text.Length && !char.IsWhiteSpace(Next) && !delimiters.Contains(Next, StringComparison.Ordinal))
        {
            _at++;
        }

        return text[start.._at];
    }

    private bool TryConsume(char expected)
    {
        bool isThere = Next == expected;
        _at += isThere ? 1 : 0;
        return isThere;
    }

    /// <summary>False at the end of the text.</summary>
    private bool SkipSpace()
    {
        while (char.IsWhiteSpace(Next))
        {
            _at++;
        }

        return _at < text.Length;
    }

    private SearchSyntaxException SyntaxError(int index, string problem) => new(text, index, problem);
}
