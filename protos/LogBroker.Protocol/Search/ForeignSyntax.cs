namespace LogBroker.Protocol;

/// <summary>Recognizes what other query languages write after a field, and names our spelling of it. Pure.</summary>
internal static class ForeignSyntax
{
    public const string Function = "there are no functions; write FIELD contains text, FIELD:prefix* or another condition";

    private const string Pattern = "there are no patterns; write FIELD contains text, or in a query FIELD:prefix*";
    private const string Range = "for a range write FIELD between 100 and 200, or FIELD >= 100";
    private const string Alternatives = "for alternatives write FIELD in (a, b), or in a query FIELD:a or FIELD:b";
    private const string Literally = "; to find this text, put it in quotes";

    /// <summary>Our spelling of an operator in upper case; null if it is not known as one.</summary>
    public static string? AdviceForOperator(string name) => name switch
    {
        "IS" => "write FIELD exists, FIELD missing, FIELD = null for a JSON null, or FIELD = text",
        "NOT CONTAINS" => "write FIELD !contains text",
        "NOT EXISTS" => "write FIELD missing",
        "NOT MISSING" => "write FIELD exists",
        "NOT LIKE" or "NOT ILIKE" => "there are no patterns; write FIELD !contains text, or in a query not FIELD:prefix*",
        "LIKE" or "ILIKE" or "RLIKE" or "REGEX" or "REGEXP" or "MATCHES" or "STARTSWITH" or "ENDSWITH" or "~" or "=~" or "!~" => Pattern,
        "HAS" or "INCLUDES" => "write FIELD contains text, or FIELD = element for an array",
        "EQ" or "EQUALS" or "NE" or "NEQ" or "<>" or "GT" or "GE" or "GTE" or "LT" or "LE" or "LTE" => "write it as a sign",
        _ => null,
    };

    /// <summary>Our spelling of an operand of <c>=</c> without quotes; null if it is plain text.</summary>
    public static string? AdviceForOperand(string operand) =>
        operand.StartsWith('*') || operand.EndsWith('*') ? Pattern + Literally : AdviceForWord(operand);

    /// <summary>Our spelling of the text after a field and its colon; null if it begins with a plain term.</summary>
    public static string? AdviceAfterColon(ReadOnlySpan<char> rest)
    {
        int space = rest.IndexOf(' ');
        ReadOnlySpan<char> word = space < 0 ? rest : rest[..space];
        bool isBeforeTo = space > 0 && rest[space..].TrimStart().StartsWith("TO ", StringComparison.OrdinalIgnoreCase);
        return rest switch
        {
            ['"' or '\'' or '*', ..] => null,
            ['(', ..] => Alternatives,
            ['<' or '>', ..] => Range,
            ['[' or '{', ..] when isBeforeTo => Range,
            ['[', ..] when word.Contains(',') => Alternatives + Literally,
            _ => AdviceForWord(word),
        };
    }

    private static string? AdviceForWord(ReadOnlySpan<char> word)
    {
        int dots = word.IndexOf("..");
        bool isRange = dots >= 0 && ((dots > 0 && char.IsAsciiDigit(word[dots - 1])) || word[dots..] is [_, _, >= '0' and <= '9', ..]);
        if (isRange)
        {
            return Range + Literally;
        }

        return word.Contains('|') ? Alternatives + Literally : null;
    }
}
