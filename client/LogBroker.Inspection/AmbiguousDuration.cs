using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>Finds the unit M, which the broker reads as minutes although people also write it for months. Pure.</summary>
internal static partial class AmbiguousDuration
{
    public const string Hint = "write m for minutes, or 30d for a month";

    /// <summary>Returns the reason to refuse a duration, or a position such as <c>@-1M</c>; else null.</summary>
    public static string? ProblemOf(string text) =>
        CapitalM().IsMatch(text) ? $"the M in {ShownValue.Of(text)} could mean minutes or months" : null;

    /// <summary>The same for the value of a setting. In a size, M means MiB.</summary>
    public static string? ProblemOfSetting(string key, string value) =>
        key.EndsWith(".ms", StringComparison.Ordinal) && ProblemOf(value) is { } problem ? $"{key}: {problem}" : null;

    [GeneratedRegex(@"[0-9._]\s*M(?![A-Za-z])")]
    private static partial Regex CapitalM();
}
