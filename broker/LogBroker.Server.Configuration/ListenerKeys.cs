namespace LogBroker.Server.Configuration;

/// <summary>The configuration keys of named listeners; a part of <see cref="ConfigTable"/>.</summary>
public static class ListenerKeys
{
    private const string Addresses = "NAME://HOST:PORT,…";

    public static readonly ConfigKey Grpc = new("Listeners:Grpc", ConfigType.Text, "",
        "More gRPC listeners in addition to Listen:Grpc: NAME://HOST:PORT, separated by commas. Clients are sent to the listeners of "
        + "the same name on the other nodes, so use the same names on every node.")
    { AllowsEmpty = true, Max = 4096, ShortFlag = "--grpc-listeners", HelpName = Addresses };

    public static readonly ConfigKey Kafka = new("Listeners:Kafka", ConfigType.Text, "",
        "More Kafka listeners in addition to Listen:Kafka, in the same form. Kafka calls this listeners.")
    { AllowsEmpty = true, Max = 4096, ShortFlag = "--kafka-listeners", HelpName = Addresses };

    public static readonly ConfigKey AdvertisedGrpc = new("Listeners:AdvertisedGrpc", ConfigType.Text, "",
        "The addresses that clients of Listeners:Grpc connect to: NAME://HOST:PORT, separated by commas. A listener without an entry "
        + "advertises its own host, or Node:Host if that is a wildcard.")
    { AllowsEmpty = true, Max = 4096, HelpName = Addresses };

    public static readonly ConfigKey AdvertisedKafka = new("Listeners:AdvertisedKafka", ConfigType.Text, "",
        "The same for Listeners:Kafka. Kafka calls this advertised.listeners.")
    { AllowsEmpty = true, Max = 4096, HelpName = Addresses };

    public static readonly ConfigKey Security = new("Listeners:Security", ConfigType.Text, "",
        "The security of listeners: NAME:PROTOCOL, separated by commas, with PLAINTEXT, SSL, MTLS, SASL_SSL or SASL_PLAINTEXT. The "
        + "name default stands for Listen:Grpc, Listen:Kafka, Listen:Http and Listen:Registry. A listener without an entry uses the "
        + "protocol that it is named after, or else SASL_SSL with a certificate (SSL if Auth:Methods is none), and PLAINTEXT without one "
        + "or if Tls:Clients is false. Kafka calls this listener.security.protocol.map.")
    { AllowsEmpty = true, Max = 4096, ShortFlag = "--listener-security", HelpName = "NAME:PROTOCOL,…" };

    /// <summary>All keys, in the order of the documentation.</summary>
    internal static IReadOnlyList<ConfigKey> Section { get; } = [Grpc, Kafka, AdvertisedGrpc, AdvertisedKafka, Security];

    /// <summary>Splits the entries of a key into the name, in lower case, and the value. The value is "" without a separator.</summary>
    public static IEnumerable<(string Name, string Value)> EntriesOf(EffectiveConfig config, ConfigKey key) =>
        from entry in config.List(key)
        let parts = entry.Split(key == Security ? ":" : "://", 2, StringSplitOptions.TrimEntries)
        select (parts[0].ToLowerInvariant(), parts.Length == 2 ? parts[1] : "");

    /// <summary>Returns an error for each listener name in a key's value that occurs twice or is not a known listener.</summary>
    public static IEnumerable<ConfigError> CheckNames(EffectiveConfig config, ConfigKey key, string[] known) =>
        from named in EntriesOf(config, key).CountBy(entry => entry.Name)
        where named.Value > 1 || !known.Contains(named.Key)
        let name = Protocol.ShownValue.Of(named.Key)
        select named.Value > 1
            ? config.Error(key, $"names {name} twice", "give each listener one entry")
            : config.Error(key, $"names {name}, which is not a listener", $"give {key.HelpName} for these: [{string.Join(", ", known)}]");
}
