using System.Diagnostics;
using System.Text.RegularExpressions;

namespace LogBroker.Schemas;

/// <summary>
/// A regular expression of a schema. It starts on the backtracking engine, which is cheap to compile. After one slow match it moves to the
/// engine that takes linear time, unless that lacks one of its constructs. Thread-safe.
/// </summary>
internal sealed class JsonPattern(string text, Deadline? deadline)
{
    private const int CharsMax = 10_000;

    /// <summary>.NET's parser recurses for each subtraction from a character class, and does not check its stack.</summary>
    private const int SubtractionsMax = 100;

    private static readonly TimeSpan SlowMatch = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan BacktrackingTimeout = TimeSpan.FromMilliseconds(250);

    private Regex? _regex;
    private Regex? _afterSlowMatch;

    public string Text { get; } = text;

    /// <exception cref="SchemaMismatchException">The expression is not valid in .NET, or takes too long.</exception>
    public bool IsMatch(string input)
    {
        deadline?.Check();
        Regex regex = _afterSlowMatch ?? (_regex ??= Compile());
        long begin = Stopwatch.GetTimestamp();
        bool? isMatch = TryMatch(regex, input);
        TimeSpan spent = Stopwatch.GetElapsedTime(begin);
        PatternTime.Add(spent, input.Length);
        if (spent > SlowMatch && regex != (_afterSlowMatch ??= CompileLinear(regex) ?? regex))
        {
            return isMatch ?? IsMatch(input);
        }

        return isMatch ?? throw new SchemaMismatchException(
            $"the pattern {MessageText.Short(Text)} takes more than {regex.MatchTimeout.TotalMilliseconds} ms; {PatternTime.Remedy}");
    }

    /// <exception cref="SchemaMismatchException">The expression is not valid in .NET, or exceeds a limit.</exception>
    public Regex Compile()
    {
        string? translated = Text.Length <= CharsMax ? JsonPatternSyntax.ToDotNet(Text) : null;
        if (translated is null || translated.AsSpan().Count("-[") > SubtractionsMax)
        {
            throw new SchemaMismatchException(
                $"the pattern {MessageText.Short(Text)} exceeds the limit of {CharsMax} characters, or of {SubtractionsMax} times \"-[\"");
        }

        try
        {
            return new Regex(translated, RegexOptions.None, BacktrackingTimeout);
        }
        catch (RegexParseException e)
        {
            string problem = e.Error is RegexParseError.UnrecognizedUnicodeProperty or RegexParseError.InvalidUnicodePropertyEscape
                ? @"has a Unicode property that is not supported; use a general category such as \p{L}, or a range of characters"
                : $"is not a valid regular expression in .NET ({e.Error}); change the schema";
            throw new SchemaMismatchException($"the pattern {MessageText.Short(Text)} {problem}");
        }
    }

    private static Regex? CompileLinear(Regex regex)
    {
        try
        {
            return new Regex(regex.ToString(), RegexOptions.NonBacktracking, PatternTime.Max);
        }
        catch (NotSupportedException)
        {
            return null;
        }
    }

    private static bool? TryMatch(Regex regex, string input)
    {
        try
        {
            return regex.IsMatch(input);
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
    }
}
