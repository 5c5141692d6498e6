using Microsoft.Extensions.Configuration;

namespace LogBroker.Client.Extensions;

/// <summary>Binds <c>Tls</c> and <c>Credentials</c>. An empty value means unset, so a later source can clear a setting.</summary>
internal static class SecurityBinding
{
    private static readonly Dictionary<string, Setter<ClientProfile>> Files = new(StringComparer.OrdinalIgnoreCase)
    {
        ["Directory"] = static (ref p, e) => p = p with { TlsDirectory = TextOrNull(e) },
        [nameof(TlsOptions.AuthorityFile)] = static (ref p, e) => p = p with { AuthorityFile = TextOrNull(e) },
        [nameof(TlsOptions.CertificateFile)] = static (ref p, e) => p = p with { CertificateFile = TextOrNull(e) },
        [nameof(TlsOptions.KeyFile)] = static (ref p, e) => p = p with { KeyFile = TextOrNull(e) },
    };

    private static readonly Dictionary<string, Setter<ClientProfile>> Secrets = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(ClientProfile.User)] = static (ref p, e) => p = p with { User = TextOrNull(e) },
        [nameof(ClientProfile.Password)] = static (ref p, e) => p = p with { Password = TextOrNull(e) },
        [nameof(ClientProfile.PasswordFile)] = static (ref p, e) => p = p with { PasswordFile = TextOrNull(e) },
        [nameof(ClientProfile.Token)] = static (ref p, e) => p = p with { Token = TextOrNull(e) },
        [nameof(ClientProfile.TokenFile)] = static (ref p, e) => p = p with { TokenFile = TextOrNull(e) },
    };

    public static TlsOptions? TlsOf(IConfigurationSection entry) =>
        entry.GetChildren().Any() ? Bind(entry, Files).Tls : SettingValue.Bool(entry) ? new TlsOptions() : null;

    // If a plain value is given instead of the section, the error does not show it, because it is probably a secret.
    public static Credentials? CredentialsOf(IConfigurationSection entry) => string.IsNullOrEmpty(entry.Value)
        ? Bind(entry, Secrets).Credentials
        : throw SettingValue.Invalid(entry, $"is a value, not a section with some of {string.Join(", ", Secrets.Keys)}");

    private static LogBrokerClientOptions Bind(IConfigurationSection section, Dictionary<string, Setter<ClientProfile>> setters)
    {
        try
        {
            return SettingsBinding.Bind(section, new ClientProfile { Tls = true }, setters).ToOptions();
        }
        catch (ArgumentException e)
        {
            throw SettingValue.Invalid(section, "cannot be used: " + e.Message);
        }
    }

    private static string? TextOrNull(IConfigurationSection entry) => SettingValue.IsNone(entry) ? null : entry.Value;
}
