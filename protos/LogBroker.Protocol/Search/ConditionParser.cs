using System.Buffers;
using System.Globalization;
using System.Text;

namespace LogBroker.Protocol;

/// <summary>
/// The one parser of conditions. Used once.
/// <code>
///   conditions = condition { "and" condition }
///   condition  = field ( "exists" | "missing" | operator operand | [ "not" ] ( in | between ) )
///   in         = "in" "(" operand { "," operand } ")"
///   between    = "between" operand "and" operand
///   field      = ( "key" | "value" ) { "." name | "[" index "]" | "[*]" } | "header." name
///   operand    = word | "text with JSON's escapes" | 'text as it is' | hex:00ff
/// </code>
/// </summary>
internal class ConditionParser(string text, bool isQuery = false) : SearchScanner(text, isQuery ? "query" : "condition")
{
    private const string Operators = "=, !=, contains, !contains, <, <=, >, >=, in, between, exists or missing";
    private const string HexPrefix = "hex:";

    private int _terms;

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

    protected void CountTerms(int count, int start)
    {
        if ((_terms += count) > Limits.SearchTermsMax)
        {
            throw SyntaxError(start, $"a search may have at most {Limits.SearchTermsMax} words, conditions and operands of 'in'; split it");
        }
    }

    protected SearchCondition ReadField()
    {
        int start = At;
        SearchCondition field = ReadPartAndPath();
        return field with { FieldSource = Text[start..At] };
    }

    private SearchCondition ReadPartAndPath()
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

    private string ReadName(string delimiters)
    {
        if (Next is '"' or '\'')
        {
            return ReadQuoted();
        }

        string name = ReadWord(delimiters);
        return name.Length > 0
            ? name
            : throw SyntaxError(At, "expected a name after the dot; put a name with spaces or signs in quotes");
    }

    protected SearchCondition ReadComparison(SearchCondition field)
    {
        SkipSpace();
        int start = At;
        string name = ReadOperator();
        (SearchOperator requested, bool isNegated) = name switch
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
            "IN" => (SearchOperator.In, false),
            "NOT IN" or "!IN" => (SearchOperator.In, true),
            "BETWEEN" => (SearchOperator.Between, false),
            "NOT BETWEEN" or "!BETWEEN" => (SearchOperator.Between, true),
            _ => throw SyntaxError(start, $"expected {Operators}{(ForeignSyntax.AdviceForOperator(name) is { } ours ? "; " + ours : "")}"),
        };
        SearchCondition condition = field with { Operator = requested, IsNegated = isNegated };
        return requested switch
        {
            SearchOperator.Exists => condition,
            SearchOperator.In => condition with { Alternatives = ReadList(field with { Operator = SearchOperator.Equal }) },
            SearchOperator.Between => ReadRange(condition),
            _ => ReadOperand(condition),
        };
    }

    /// <summary>Reads a run of letters or of signs, after <c>not</c> if that stands before it. Returns it in upper case.</summary>
    protected string ReadOperator()
    {
        string name = ReadLettersOrSigns();
        return name == "NOT" && SkipSpace() ? "NOT " + ReadLettersOrSigns() : name;
    }

    private string ReadLettersOrSigns()
    {
        int start = At;
        bool isWord = char.IsAsciiLetter(Next) || (TryConsume('!') && char.IsAsciiLetter(Next));
        while (isWord ? char.IsAsciiLetter(Next) : Next is '=' or '<' or '>' or '~')
        {
            At++;
        }

        return Text[start..At].ToUpperInvariant();
    }

    private List<SearchCondition> ReadList(SearchCondition equality)
    {
        SkipSpace();
        char closing = TryConsume('(') ? ')'
            : TryConsume('[') ? ']'
            : throw SyntaxError(At, "expected a list in parentheses, as in value.level in (error, warn)");
        var alternatives = new List<SearchCondition>();
        do
        {
            CountTerms(1, At);
            alternatives.Add(ReadOperand(equality, $",{closing}"));
        }
        while (SkipSpace() && TryConsume(','));

        return TryConsume(closing) ? alternatives : throw SyntaxError(At, $"expected a comma or {closing}; put text with spaces in quotes");
    }

    private SearchCondition ReadRange(SearchCondition condition)
    {
        SearchCondition lower = ReadOperand(condition);
        SkipSpace();
        int start = At;
        if (!ReadWord("").Equals("and", StringComparison.OrdinalIgnoreCase))
        {
            throw SyntaxError(start, "expected 'and', as in value.total between 100 and 200");
        }

        SkipSpace();
        start = At;
        ReadOnlyMemory<byte> upper = ReadOperand(condition).Operand;
        bool isAscending = NumberText.TryParse(lower.Operand.Span, out NumberText from)
            && NumberText.TryParse(upper.Span, out NumberText to)
            ? from.Compare(to) <= 0
            : SearchTime.Parse(lower.Operand.Span) <= SearchTime.Parse(upper.Span);
        return isAscending
            ? lower with { UpperOperand = upper }
            : throw SyntaxError(start, "the ends of a range are two numbers or two times, and the lower one comes first");
    }

    private SearchCondition ReadOperand(SearchCondition condition, string? delimiters = null)
    {
        if (!SkipSpace())
        {
            throw SyntaxError(At, "expected something to compare with; write \"\" for empty text");
        }

        int start = At;
        RejectTypographicQuote();
        bool isQuoted = Next is '"' or '\'';
        string operand = isQuoted ? ReadQuoted() : ReadWord(delimiters ?? (isQuery ? ")" : ""));
        if (At == start)
        {
            throw SyntaxError(start, "expected something to compare with; put text with a parenthesis in quotes");
        }

        if (isQuery && !isQuoted && condition.Operator == SearchOperator.Equal && ForeignSyntax.AdviceForOperand(operand) is { } advice)
        {
            throw SyntaxError(start, advice);
        }

        bool isBinary = !isQuoted && operand.StartsWith(HexPrefix, StringComparison.Ordinal);
        byte[] bytes = isBinary ? BytesOf(operand, start) : Encoding.UTF8.GetBytes(operand);
        bool isTime = SearchTime.Parse(bytes) is not null;
        bool isOrdered = !isBinary && (isTime || NumberText.TryParse(bytes, out _));
        if (condition.Operator is not (SearchOperator.Equal or SearchOperator.Contains) && !isOrdered)
        {
            throw SyntaxError(start, "expected a number such as 100, -0.5 or 1e6, or a time such as 2026-01-15 or 2026-01-15T08:30Z");
        }

        if (isTime && !isQuoted && Text.AsSpan(At) is [' ', >= '0' and <= '9', >= '0' and <= '9', ':', ..])
        {
            throw SyntaxError(At, "write a T between the date and the time, or put both in quotes");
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
