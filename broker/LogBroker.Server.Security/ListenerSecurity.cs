using LogBroker.Protocol;
using LogBroker.Server.Configuration;

namespace LogBroker.Server.Security;

/// <summary>Reads from the configuration which security protocol each listener has.</summary>
public static class ListenerSecurity
{
    /// <summary>Returns the listener with this name. It uses SASL_PLAINTEXT only if configured explicitly for that listener.</summary>
    public static Listener Of(EffectiveConfig config, string name) => new(name, ConfiguredFor(config, name) ?? DefaultOf(config));

    /// <summary>True when callers can authenticate on some listener. ACLs then apply on all of them.</summary>
    internal static bool AnyAuthenticates(EffectiveConfig config) =>
        !IsAuthenticationOff(config) && NamesOf(config).Any(name => Of(config, name).Security != SecurityProtocol.Plaintext);

    /// <summary>Returns advice on how to make a listener require credentials.</summary>
    public static string HowToSecure(EffectiveConfig config, string name) => ConfiguredFor(config, name) is null
        ? SecurityOptions.HowToSecure(config)
        : $"set {name}:SASL_SSL or {name}:MTLS in {ListenerKeys.Security.Name}";

    /// <summary>Reports the protocols that are unknown, or cannot work with the node's certificate and authentication methods.</summary>
    public static IEnumerable<ConfigError> Check(EffectiveConfig config, string[] methods)
    {
        ConfigKey key = ListenerKeys.Security;
        string[] names = NamesOf(config);
        var unknown =
            from entry in ListenerKeys.EntriesOf(config, key)
            where names.Contains(entry.Name) && SecurityProtocol.Find(entry.Value) is null
            select config.Error(key, $"has {ShownValue.Of(entry.Value)} for {entry.Name}, which is not a security protocol",
                $"give one of {string.Join(", ", SecurityProtocol.All.Select(protocol => protocol.Name))}");
        return [.. ListenerKeys.CheckNames(config, key, names), .. unknown, .. names.Select(Unusable).OfType<ConfigError>()];

        ConfigError? Unusable(string name) => ConfiguredFor(config, name) switch
        {
            { UsesTls: true } chosen when !SecurityOptions.HasCertificate(config) => config.Error(
                SecurityKeys.TlsDirectory, $"is empty, and the listener {name} uses {chosen.Name}", SecurityOptions.HowToSecure(config)),
            { AllowsAnonymous: false } chosen when chosen.Accepted(methods).Length == 0 => config.Error(
                SecurityKeys.Methods,
                $"leaves no way to authenticate on the listener {name}, which uses {chosen.Name}",
                chosen.UsesSasl ? "allow password or token" : "allow certificate, and name the clients' CA with --tls-ca"),
            _ => null,
        };
    }

    private static SecurityProtocol DefaultOf(EffectiveConfig config)
    {
        if (!SecurityOptions.HasCertificate(config) || config.Number(SecurityKeys.TlsClients) == 0)
        {
            return SecurityProtocol.Plaintext;
        }

        return IsAuthenticationOff(config) ? SecurityProtocol.Ssl : SecurityProtocol.SaslSsl;
    }

    private static bool IsAuthenticationOff(EffectiveConfig config) =>
        config.Text(SecurityKeys.Methods).Equals(Identity.NoMethod, StringComparison.OrdinalIgnoreCase);

    private static SecurityProtocol? ConfiguredFor(EffectiveConfig config, string name) =>
        SecurityProtocol.Find(ListenerKeys.EntriesOf(config, ListenerKeys.Security).FirstOrDefault(e => e.Name == name).Value ?? name);

    private static string[] NamesOf(EffectiveConfig config) =>
    [
        .. ListenerKeys.EntriesOf(config, ListenerKeys.Grpc).Concat(ListenerKeys.EntriesOf(config, ListenerKeys.Kafka))
            .Select(entry => entry.Name).Prepend(Listener.DefaultName).Distinct(),
    ];
}
