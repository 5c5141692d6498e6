using System.Text.RegularExpressions;

namespace LogBroker.Coordinators;

/// <summary>Compiles name filters, such as for transactional ids, with the limits that apply to subscription regexes.</summary>
public static class WholeNamePattern
{
    /// <summary>An expression that must match a whole name, in linear time; null if the pattern is invalid or too large.</summary>
    public static Regex? TryCompile(string pattern) =>
        GroupSubscription.Compile(pattern) is { IsOk: true } compiled ? compiled.Value : null;
}
