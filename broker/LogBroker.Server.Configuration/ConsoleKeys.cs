using LogBroker.Protocol;

namespace LogBroker.Server.Configuration;

/// <summary>The configuration keys of the web console.</summary>
public static class ConsoleKeys
{
    public static readonly ConfigKey Enabled = new("Console:Enabled", ConfigType.Flag, "true",
        "Serves the web console to browsers at the address of Listen:Http. Where that is open to other machines without authentication, "
        + "the console is served only if this is set explicitly.");

    public static readonly ConfigKey AllowedHosts = new("Console:AllowedHosts", ConfigType.Text, "",
        "More host names by which clients may reach the console, the records over HTTP, and a schema registry without authentication, "
        + "separated by commas and without ports. IP addresses, localhost, Node:Host, and the hosts of Listen:Http, Listen:Registry and "
        + "the configured advertised addresses always work.")
    { AllowsEmpty = true, Max = 4096, HelpName = "HOST,…" };

    public static readonly ConfigKey SampleInterval = new("Console:SampleInterval", ConfigType.Duration, "5s",
        "How often the node samples rates, lag and sizes for the console. It keeps 720 intervals in memory. Use the same on all nodes.")
    { Min = 100, Max = 60_000 };

    /// <summary>Returns an error for each entry of <see cref="AllowedHosts"/> that is not a plain host name.</summary>
    public static IEnumerable<ConfigError> Validate(EffectiveConfig config) => config.List(AllowedHosts)
        .Where(host => Uri.CheckHostName(host) == UriHostNameType.Unknown)
        .Select(host => config.Error(
            AllowedHosts, $"has {ShownValue.Of(host)}, which is not a host name", "give names without scheme, port or wildcard"));
}
