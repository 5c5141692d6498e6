namespace LogBroker.Cli;

/// <summary>The names whose topics, settings, rules and limits are removed if the file lacks them: the values of <c>--prune</c>.</summary>
internal sealed class PruneScope
{
    private const string Everything = "*";

    private readonly string[] _prefixes;

    private PruneScope(string[] prefixes) => _prefixes = prefixes;

    public bool HasEverything => _prefixes.Contains(Everything);

    /// <exception cref="CliException">A prefix is empty, as from an unset variable, or has a wildcard.</exception>
    public static PruneScope Parse(string[] prefixes)
    {
        if (Array.Find(prefixes, prefix => prefix.Length == 0 || (prefix != Everything && prefix.Contains('*'))) is { } invalid)
        {
            throw CliException.Usage($"--prune: '{invalid}' is not a prefix", "for example --prune shop. or, for everything, --prune '*'");
        }

        return new PruneScope(prefixes);
    }

    /// <param name="name">Null for something without a name, such as the cluster.</param>
    public bool Has(string? name) =>
        HasEverything || (name is not null && Array.Exists(_prefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal)));
}
