using System.Text;

namespace LogBroker.Protocol;

/// <summary>
/// The one parser of queries. Used once. It recurses only at a parenthesis, and checks the nesting before it does.
/// <code>
///   query = all { "or" all }
///   all   = part { [ "and" ] part }
///   part  = { "not" } ( "(" query ")" | condition | [ field ":" ] term )
///   term  = text | text "*" | "*" text "*"
///   text  = word | "text with JSON's escapes" | 'text as it is'
/// </code>
/// </summary>
internal sealed class QueryParser(string text) : ConditionParser(text, isQuery: true)
{
    private const string Parentheses = "()";

    private int _depth;

    public SearchExpression? ReadAll()
    {
        CheckLength();
        if (!SkipSpace())
        {
            return null;
        }

        SearchExpression query = ReadAlternatives();
        return At == Text.Length ? query : throw SyntaxError(At, "this parenthesis closes none; put text with a parenthesis in quotes");
    }

    private static bool IsOr(string word) => word is "OR" or "||";

    private static bool IsAnd(string word) => word is "AND" or "&&";

    private static int CountWords(string text)
    {
        int words = 0;
        SearchCharKind before = SearchCharKind.Sign;
        foreach (Rune rune in text.EnumerateRunes())
        {
            SearchCharKind kind = SearchWords.KindOf(rune);
            if (kind == SearchCharKind.Word || (kind == SearchCharKind.Letter && before != kind))
            {
                words++;
            }

            before = kind;
        }

        return words;
    }

    private SearchExpression ReadAlternatives()
    {
        SkipSpace();
        int start = At;
        List<SearchExpression> parts = [ReadRequiredParts()];
        while (IsOr(PeekWord()))
        {
            ReadWord(Parentheses);
            parts.Add(ReadRequiredParts());
        }

        return parts.Count == 1 ? parts[0] : new SearchGroup(SourceFrom(start), needsAll: false, parts);
    }

    private SearchExpression ReadRequiredParts()
    {
        SkipSpace();
        int start = At;
        List<SearchExpression> parts = [ReadPart()];
        while (SkipSpace() && Next != ')' && !IsOr(PeekWord()))
        {
            string word = PeekWord();
            if (IsAnd(word))
            {
                At += word.Length;
            }

            parts.Add(ReadPart());
        }

        return parts.Count == 1 ? parts[0] : new SearchGroup(SourceFrom(start), needsAll: true, parts);
    }

    private SearchExpression ReadPart()
    {
        SkipSpace();
        int start = At;
        bool isNegated = false;
        for (; PeekWord() == "NOT"; isNegated = !isNegated)
        {
            ReadWord(Parentheses);
        }

        if (At == Text.Length || Next == ')')
        {
            throw SyntaxError(At, "expected a word, a phrase or a condition");
        }

        string word = PeekWord();
        if (IsAnd(word) || IsOr(word))
        {
            throw SyntaxError(At, "expected a word, a phrase or a condition; to find this word, put it in quotes");
        }

        SearchExpression part = Next == '(' ? ReadParentheses() : ReadLeaf();
        return isNegated ? new SearchNegation(SourceFrom(start), part) : part;
    }

    private SearchExpression ReadParentheses()
    {
        int start = At++;
        if (++_depth > Limits.SearchNestingMax)
        {
            throw SyntaxError(start, $"at most {Limits.SearchNestingMax} parentheses may be open at once");
        }

        SearchExpression inner = ReadAlternatives();
        _depth--;
        return TryConsume(')') ? inner : throw SyntaxError(start, "this parenthesis is not closed");
    }

    private SearchExpression ReadLeaf()
    {
        int start = At;
        CountTerms(1, start);
        string name = ReadWord(NameDelimiters).ToUpperInvariant();
        bool isField = name is "KEY" or "VALUE" || (name is "HEADER" or "HEADERS" && Next == '.');
        At = start;
        if (isField)
        {
            SearchCondition field = ReadField();
            if (TryConsume(':'))
            {
                string? advice = ForeignSyntax.AdviceAfterColon(Text.AsSpan(At));
                return advice is null ? ReadTerm(start, field) : throw SyntaxError(At, advice);
            }

            bool isPlainWord = field is { Part: not SearchPart.Header, Path: [] };
            if (Next == '(' && !isPlainWord)
            {
                throw SyntaxError(At, ForeignSyntax.Function);
            }

            if (IsAtSignOperator() || IsAtOtherOperator(isPlainWord))
            {
                SearchCondition condition = ReadComparison(field);
                return new SearchComparison(SourceFrom(start), condition);
            }

            At = start;
        }

        SearchExpression term = ReadTerm(start, null);
        return IsAtSignOperator() ? throw NoField(start) : term;
    }

    private SearchExpression ReadTerm(int start, SearchCondition? field)
    {
        int termStart = At;
        bool isSubstring = TryConsume('*');
        RejectTypographicQuote();
        string term = Next is '"' or '\'' ? ReadQuoted() : ReadUnquoted(isSubstring);
        bool isPrefix = TryConsume('*');
        if (At < Text.Length && !char.IsWhiteSpace(Next) && !Parentheses.Contains(Next, StringComparison.Ordinal))
        {
            throw SyntaxError(At, "expected a space; a star stands after a word, as in time*, or around text, as in *4711*");
        }

        if (term.Length == 0)
        {
            throw SyntaxError(termStart, "expected a word or a phrase");
        }

        if (isSubstring)
        {
            if (!isPrefix)
            {
                throw SyntaxError(At, "expected a star: text anywhere has one on each side, as in *4711*");
            }

            return field is null
                ? new SearchTerm(SourceFrom(start), SearchTermKind.Substring, term, null)
                : new SearchComparison(
                    SourceFrom(start), field with { Operator = SearchOperator.Contains, Operand = Encoding.UTF8.GetBytes(term) });
        }

        if (term.Contains('\e', StringComparison.Ordinal))
        {
            throw SyntaxError(termStart, "colour codes are no part of words; leave them out, or put the text between stars");
        }

        int words = CountWords(term);
        CountTerms(words - 1, start);
        return words > 0
            ? new SearchTerm(SourceFrom(start), isPrefix ? SearchTermKind.Prefix : SearchTermKind.Words, term, field)
            : throw SyntaxError(termStart, "this has no letter or digit; to find signs, put them between stars, as in *$*");
    }

    /// <summary>Rejects what looks like an operator of this or another query language, which would silently be taken for a sign.</summary>
    private string ReadUnquoted(bool isSubstring)
    {
        int start = At;
        string word = ReadWord("()*");
        if (!isSubstring && word is ['-' or '!', var first, ..] && char.IsLetter(first))
        {
            throw SyntaxError(start, "to exclude a word, write 'not' before it; to find this text, put it in quotes");
        }

        bool isComparison = word.AsSpan().ContainsAny('<', '>') || word.Contains("!=", StringComparison.Ordinal);
        return isComparison && !isSubstring ? throw NoField(start) : word;
    }

    private SearchSyntaxException NoField(int start) => SyntaxError(
        start, "a condition begins with key, value, header.NAME, or a JSON field such as value.total; to find text, put it in quotes");

    private bool IsAtSignOperator()
    {
        SkipSpace();
        return Next is '=' or '<' or '>' || Text.AsSpan(At).StartsWith("!=") || PeekWord() is "!CONTAINS" or "!EXISTS";
    }

    /// <summary>True before an operator of this or another language. Reads nothing.</summary>
    /// <param name="isPlainWord">True after a bare <c>key</c> or <c>value</c>, which may begin a sentence such as "key in use".</param>
    private bool IsAtOtherOperator(bool isPlainWord)
    {
        int start = At;
        string name = ReadOperator();
        bool isWhole = name.EndsWith('~') || Next is '\0' or '(' or ')' or '[' or '"' or '\'' || char.IsWhiteSpace(Next);
        SkipSpace();
        bool isOperator = name switch
        {
            "EXISTS" or "MISSING" or "CONTAINS" => true,
            "BETWEEN" or "NOT BETWEEN" or "!BETWEEN" or "LIKE" => !isPlainWord || !(Next is '\0' or ')' || char.IsLetter(Next)),
            "IN" or "NOT IN" or "!IN" => !isPlainWord || Next is '(' or '[',
            "IS" => !isPlainWord || ReadOperator() is "NULL" or "NOT NULL",
            "HAS" or "INCLUDES" or "MATCHES" or "EQUALS" => !isPlainWord,
            _ => ForeignSyntax.AdviceForOperator(name) is not null,
        };
        At = start;
        return isWhole && isOperator;
    }

    /// <summary>Skips spaces, and returns the next word in upper case without reading it.</summary>
    private string PeekWord()
    {
        const int KeywordCharsMax = 9;
        SkipSpace();
        int end = At;
        while (end < Text.Length && end - At <= KeywordCharsMax && !char.IsWhiteSpace(Text[end]) && Text[end] is not ('(' or ')'))
        {
            end++;
        }

        return Text[At..end].ToUpperInvariant();
    }

    private string SourceFrom(int start) => Text.AsSpan(start, At - start).TrimEnd().ToString();
}
