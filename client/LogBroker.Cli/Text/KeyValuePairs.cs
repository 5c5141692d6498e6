namespace LogBroker.Cli;

/// <summary>Settings in options.</summary>
internal static class KeyValuePairs
{
    /// <summary>Reads <c>key=value</c> pairs.</summary>
    /// <exception cref="CliException">A pair has no equals sign, a key is repeated, or a duration has the unit M.</exception>
    public static Dictionary<string, string> Parse(IEnumerable<string> pairs, string option, string example = "retention.ms=86400000")
    {
        var parsed = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string pair in pairs)
        {
            int equals = pair.IndexOf('=');
            if (equals <= 0)
            {
                throw CliException.Usage($"{option}: '{pair}' is not KEY=VALUE", $"for example {example}");
            }

            string key = pair[..equals].Trim();
            string value = pair[(equals + 1)..].Trim();
            if (AmbiguousDuration.ProblemOfSetting(key, value) is { } problem)
            {
                throw CliException.Usage(problem, AmbiguousDuration.Hint);
            }

            if (!parsed.TryAdd(key, value))
            {
                throw CliException.Usage($"{option}: {pair[..equals]} is given twice");
            }
        }

        return parsed;
    }
}
