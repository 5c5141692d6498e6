using System.Globalization;

namespace LogBroker.Coordinators;

/// <summary>
/// Estimates the size of a regular expression with its repetition counts expanded. .NET's non-backtracking automaton grows with that size,
/// so a few characters could otherwise need gigabytes. Pure.
/// </summary>
internal static class GroupRegexSize
{
    /// <summary>Returns an upper bound on the expanded characters and classes. Nested counts multiply; adjacent ones add up.</summary>
    public static long PartsOf(string pattern)
    {
        if (HasUnparsedSyntax(pattern))
        {
            return BoundOf(pattern);
        }

        var enclosingTotals = new Stack<long>();
        long total = 0;
        long last = 0;
        for (int at = 0; at < pattern.Length; at++)
        {
            switch (pattern[at])
            {
                case '(':
                    enclosingTotals.Push(total);
                    total = 0;
                    last = 0;
                    break;
                case ')' when enclosingTotals.Count > 0:
                    last = Math.Clamp(total, 1, int.MaxValue);
                    total = Math.Min(enclosingTotals.Pop() + last, int.MaxValue);
                    break;
                case '{' when CountAt(pattern, at) is var (count, end) && end > at:
                    total = Math.Min(total + (last * (count - 1)), int.MaxValue);
                    last = Math.Min(last * count, int.MaxValue);
                    at = end;
                    break;
                case '*' or '+' or '?' or '|':
                    break;
                case '[' when EndOfClass(pattern, at) is var end:
                    if (end < 0)
                    {
                        return BoundOf(pattern);
                    }

                    at = end;
                    last = 1;
                    total++;
                    break;
                default:
                    at = EndOfPart(pattern, at);
                    last = 1;
                    total++;
                    break;
            }
        }

        return Math.Min(total + enclosingTotals.Sum(), int.MaxValue);
    }

    /// <summary>
    /// A conservative bound in which every count multiplies the whole pattern. Used when comments, nested classes or control characters
    /// could hide a brace from this simple parser.
    /// </summary>
    private static long BoundOf(string pattern) => Math.Min(pattern.Length * ProductOf(pattern), int.MaxValue);

    private static bool HasUnparsedSyntax(string pattern)
    {
        if (pattern.Contains("(?#", StringComparison.Ordinal) || pattern.Contains(@"\c", StringComparison.Ordinal))
        {
            return true;
        }

        for (int at = 0; (at = pattern.IndexOf("(?", at, StringComparison.Ordinal)) >= 0; at += 2)
        {
            if (pattern.Skip(at + 2).TakeWhile(c => char.IsAsciiLetter(c) || c == '-').Any(c => c is 'x' or 'X'))
            {
                return true; // the x option allows end-of-line comments
            }
        }

        return false;
    }

    private static long ProductOf(string pattern)
    {
        long product = 1;
        for (int at = 0; at < pattern.Length; at++)
        {
            if (pattern[at] == '{')
            {
                product = Math.Min(product * CountAt(pattern, at).Count, int.MaxValue);
            }
        }

        return product;
    }

    /// <summary>Parses {n}, {n,} or {n,m}: its largest number (at least 1) and the index of '}'. End is 0 for a literal brace.</summary>
    private static (long Count, int End) CountAt(string pattern, int open)
    {
        int close = pattern.IndexOf('}', open);
        string[] numbers = close < 0 ? [] : pattern[(open + 1)..close].Split(',');
        bool isCount = numbers.Length is 1 or 2 && numbers[0].Length > 0 && numbers.All(n => n.All(char.IsAsciiDigit));
        return isCount ? (numbers.Max(NumberOf), close) : (1, 0);
    }

    private static long NumberOf(string digits)
    {
        if (digits.Length == 0)
        {
            return 1;
        }

        return int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? Math.Max(number, 1) : int.MaxValue;
    }

    /// <summary>Returns the last index of the literal character or escape sequence that starts at this index.</summary>
    private static int EndOfPart(string pattern, int at)
    {
        if (pattern[at] != '\\')
        {
            return at;
        }

        bool isCategory = at + 2 < pattern.Length && pattern[at + 1] is 'p' or 'P' && pattern[at + 2] == '{';
        int close = isCategory ? pattern.IndexOf('}', at) : -1;
        return close > 0 ? close : at + 1;
    }

    /// <summary>Returns the last index of a character class; -1 if it may contain a nested class.</summary>
    private static int EndOfClass(string pattern, int open)
    {
        int at = open + 1;
        if (at < pattern.Length && pattern[at] == '^')
        {
            at++;
        }

        // A leading ] is literal.
        if (at < pattern.Length && pattern[at] == ']')
        {
            at++;
        }

        while (at < pattern.Length && pattern[at] != ']')
        {
            if (pattern[at] == '[' && (pattern[at - 1] == '-' || pattern.AsSpan(at).StartsWith("[:")))
            {
                return -1;
            }

            at += pattern[at] == '\\' ? 2 : 1;
        }

        return at;
    }
}
