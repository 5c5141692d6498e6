using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Parses durations in options, in the units of <see cref="HumanUnits"/>. A bare number is seconds.</summary>
internal static class DurationText
{
    private const long MsMax = 1_000_000_000_000;
    private const long WholeDaysMax = MsMax / TimeSpan.MillisecondsPerDay;

    /// <summary>Reads the argument of an option.</summary>
    /// <exception cref="CliException">It is not a positive duration, or too long.</exception>
    public static TimeSpan Parse(string text, string option)
    {
        RefuseCapitalM(text, option);
        if (!HumanUnits.TryParseMilliseconds(text, 1_000, out long ms) || ms <= 0)
        {
            throw CliException.Usage(
                $"{option}: '{text}' is not a duration above zero",
                $"a number of seconds, or with a unit ({HumanUnits.DurationUnitNames}): 500ms, 10s, 5m, 1h 30m");
        }

        return ms < MsMax
            ? TimeSpan.FromMilliseconds(ms)
            : throw CliException.Usage($"{option}: '{text}' is too long", $"a duration may be at most {WholeDaysMax}d, about 31 years");
    }

    /// <exception cref="CliException">The duration or position has the unit M.</exception>
    public static void RefuseCapitalM(string text, string option)
    {
        if (AmbiguousDuration.ProblemOf(text) is { } problem)
        {
            throw CliException.Usage($"{option}: {problem}", AmbiguousDuration.Hint);
        }
    }
}
