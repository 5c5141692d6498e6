using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Layers the caller's settings over the environment and a profile. No secret is used for another user or server.</summary>
internal static class ProfileLayers
{
    public static ClientProfile Complete(ClientProfile given, string? name, Func<string, string?> environment)
    {
        ClientProfile variables = FromVariables(environment);

        // Variables that name servers belong to those servers, not to the profile that the caller chose.
        ClientProfile upper = name is not null && variables.Servers is not null ? given : Overlay(given, variables);
        var file = ProfileFile.Load(environment);
        if ((name ?? Text(environment, "LOGBROKER_PROFILE") ?? file.Current) is not { } chosen)
        {
            return upper;
        }

        ClientProfile profile = file.Get(chosen);
        if (upper.Servers is { } servers
            && ServerList.Parse(servers).Except(ServerList.Parse(profile.Servers!), StringComparer.OrdinalIgnoreCase).Any())
        {
            return name is null ? upper : throw new ArgumentException(
                $"profile {ShownValue.Of(name)} is for {profile.Servers}, not for {servers}; add these to it with logbroker profile set");
        }

        // The broker would prefer the profile's password to the certificate that was requested.
        bool asksForCertificate = (upper.TlsDirectory ?? upper.CertificateFile) is not null && upper.User is null && !HasSecret(upper);
        return Overlay(upper, asksForCertificate ? WithoutCredentials(profile) : profile);
    }

    /// <summary>A variable, or null when it is not set or blank.</summary>
    public static string? Text(Func<string, string?> environment, string name) =>
        environment(name)?.Trim() is { Length: > 0 } text ? text : null;

    private static bool? Flag(Func<string, string?> environment, string name) => Text(environment, name)?.ToLowerInvariant() switch
    {
        null => null,
        "true" or "1" or "yes" or "on" => true,
        "false" or "0" or "no" or "off" => false,
        var other => throw new ArgumentException($"{name} is {ShownValue.Of(other)}; write true or false"),
    };

    private static ClientProfile FromVariables(Func<string, string?> environment) => new()
    {
        Servers = Text(environment, "LOGBROKER_SERVERS"),
        Tls = Flag(environment, "LOGBROKER_TLS"),
        SaslPlaintext = Flag(environment, "LOGBROKER_SASL_PLAINTEXT"),
        TlsDirectory = Text(environment, "LOGBROKER_TLS_DIR"),
        AuthorityFile = Text(environment, "LOGBROKER_TLS_CA"),
        CertificateFile = Text(environment, "LOGBROKER_TLS_CERT"),
        KeyFile = Text(environment, "LOGBROKER_TLS_KEY"),
        User = Text(environment, "LOGBROKER_USER"),
        Password = environment("LOGBROKER_PASSWORD")?.TrimEnd('\r', '\n') is { Length: > 0 } password ? password : null,
        PasswordFile = Text(environment, "LOGBROKER_PASSWORD_FILE"),
        Token = Text(environment, "LOGBROKER_TOKEN"),
        TokenFile = Text(environment, "LOGBROKER_TOKEN_FILE"),
    };

    private static ClientProfile Overlay(ClientProfile upper, ClientProfile lower)
    {
        bool isOtherCaller = HasToken(upper) || (upper.User is { } user && (HasToken(lower) || user != (lower.User ?? user)));
        if (isOtherCaller)
        {
            lower = WithoutCredentials(lower);
        }

        ClientProfile files = upper.TlsDirectory is null ? lower : upper;
        return (HasSecret(upper) ? upper : lower) with
        {
            Servers = upper.Servers ?? lower.Servers,
            Tls = upper.Tls ?? lower.Tls,
            SaslPlaintext = upper.SaslPlaintext ?? lower.SaslPlaintext,
            TlsDirectory = files.TlsDirectory,
            AuthorityFile = upper.AuthorityFile ?? files.AuthorityFile,
            CertificateFile = upper.CertificateFile ?? files.CertificateFile,
            KeyFile = upper.KeyFile ?? files.KeyFile,
            User = upper.User ?? lower.User,
        };
    }

    private static bool HasToken(ClientProfile layer) => (layer.Token ?? layer.TokenFile) is not null;

    private static bool HasSecret(ClientProfile layer) => HasToken(layer) || (layer.Password ?? layer.PasswordFile) is not null;

    private static ClientProfile WithoutCredentials(ClientProfile layer) =>
        layer with { User = null, Password = null, PasswordFile = null, Token = null, TokenFile = null };
}
