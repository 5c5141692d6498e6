using System.Collections;
using System.Text.RegularExpressions;

namespace LogBroker.Server.Configuration;

/// <summary>
/// Finds variables that do not mean what their author meant. <c>config validate</c> fails for them. A start only warns, because earlier
/// versions started with them.
/// </summary>
public static partial class VariableMistakes
{
    /// <summary>Finds names with wrong underscores, and values that end in a comment.</summary>
    public static IEnumerable<ConfigError> InEnvironment(IDictionary variables, EffectiveConfig config) =>
        InNames(variables, config, ConfigSources.EnvironmentPlace).Concat(
            from value in config.Values
            where value.Origin == ConfigOrigin.Environment && Comment().IsMatch(value.Text)
            select config.Error(value.Key, "has a comment, which counts as part of the value",
                $"put the comment on a line of its own, or give a value that has \" #\" with {value.Key.Flag} or in --config"));

    /// <summary>
    /// Finds variables that are ignored, but differ from a key's variable only in their underscores. One that has the key's value anyway is
    /// no mistake: a script may copy it to the right name.
    /// </summary>
    public static IEnumerable<ConfigError> InNames(IDictionary variables, EffectiveConfig config, string place) =>
        from entry in ConfigSources.EntriesOf(variables)
        where entry.Name.StartsWith("LOGBROKER", StringComparison.OrdinalIgnoreCase)
            && !entry.Name.StartsWith(ConfigSources.EnvironmentPrefix, StringComparison.OrdinalIgnoreCase)
        from key in ConfigTable.All
        where LettersOf(key.EnvironmentVariable).Equals(LettersOf(entry.Name), StringComparison.OrdinalIgnoreCase)
            && (config[key].Origin == ConfigOrigin.Default || config.Text(key) != entry.Text.Trim())
        select new ConfigError($"{place} {entry.Name}", "", null, "is ignored", $"to set {key.Name}, name it {key.EnvironmentVariable}");

    private static string LettersOf(string name) => name.Replace("_", "", StringComparison.Ordinal);

    [GeneratedRegex(@"(^|\s)#")]
    private static partial Regex Comment();
}
