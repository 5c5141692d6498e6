using System.Text.RegularExpressions;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;

namespace LogBroker.Server.Security;

/// <summary>Reads and validates the settings that identify clients: names, revoked certificates and tokens.</summary>
internal static partial class IdentityConfig
{
    /// <summary>Parses the super users, without <c>User:</c>. Commas inside a certificate subject do not separate names.</summary>
    public static string[] SuperUsersOf(EffectiveConfig config)
    {
        var users = new List<string>();
        foreach (string entry in Semicolon().Split(config.Text(SecurityKeys.SuperUsers)))
        {
            bool isInSubject = false;
            foreach (string part in Comma().Split(entry))
            {
                string name = part.Trim();
                if (isInSubject && PrincipalNames.IsSubject(name))
                {
                    users[^1] += "," + part.TrimEnd();
                }
                else if (name.Length > 0)
                {
                    bool hasPrefix = name.StartsWith(AccessRule.UserPrefix, StringComparison.Ordinal);
                    users.Add(hasPrefix ? name[AccessRule.UserPrefix.Length..] : name);
                    isInSubject = PrincipalNames.IsSubject(users[^1]);
                }
            }
        }

        return [.. users];
    }

    /// <summary>A warning for each super user that may match no principal.</summary>
    public static IEnumerable<string> WarningsOf(string[] superUsers, PrincipalMapping mapping) => superUsers
        .Select(user => PrincipalNames.IsGroup(user)
            ? $"{ShownValue.Of(user)} is taken for a user's name, because no group is a super user; give the group ACLs"
            : AccessChecks.ProblemOfUser(user) ?? PrincipalChecks.WarningOf(user, mapping))
        .OfType<string>()
        .Select(warning => $"{SecurityKeys.SuperUsers.Name}: {warning}");

    public static PrincipalMapping MappingOf(EffectiveConfig config, List<ConfigError> errors)
    {
        try
        {
            return new PrincipalMapping(config.Text(SecurityKeys.PrincipalRules));
        }
        catch (FormatException e)
        {
            const string Syntax = @"give DEFAULT or RULE:PATTERN/REPLACEMENT/[L|U], separated by commas; write a slash within them as \/";
            errors.Add(config.Error(SecurityKeys.PrincipalRules, e.Message, Syntax));
            return new PrincipalMapping("");
        }
    }

    public static RevocationList? RevocationsOf(EffectiveConfig config, List<ConfigError> errors) =>
        ReadFile(config, SecurityKeys.TlsRevocations, file => RevocationList.Read(file), "give the list that the CA publishes", errors);

    public static TokenOptions TokensOf(EffectiveConfig config, List<ConfigError> errors)
    {
        var options = new TokenOptions(
            config.Text(SecurityKeys.TokenIssuer),
            config.Text(SecurityKeys.TokenAudience),
            config.Text(SecurityKeys.TokenUserClaim),
            config.Duration(SecurityKeys.TokenClockSkew))
        {
            Keys = config.Text(SecurityKeys.TokenKeys),
            AuthorityFile = config.Text(SecurityKeys.TokenAuthority),
            GroupsClaim = config.Text(SecurityKeys.TokenGroupsClaim),
            ClientIds = config.Text(SecurityKeys.TokenClientIds)
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
        };
        ConfigKey source = options.Keys.Length > 0 ? SecurityKeys.TokenKeys : SecurityKeys.TokenIssuer;
        if (options.HasKeyFile)
        {
            ReadFile(config, source, ProviderKeySource.ReadFile, "give the provider's jwks_uri, or a file with its content", errors);
        }
        else if (!Uri.TryCreate(config.Text(source), UriKind.Absolute, out Uri? address)
            || address is not ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true }))
        {
            errors.Add(config.Error(source, "would have signing keys fetched without TLS", "give an https address"));
        }

        ReadFile(config, SecurityKeys.TokenAuthority, PemFiles.ReadCertificates, "give the CA of the provider's certificate", errors);
        errors.AddRange(((ConfigKey[])[SecurityKeys.TokenAudience, SecurityKeys.TokenUserClaim])
            .Where(key => config.Text(key).Length == 0)
            .Select(key => config.Error(key, "is empty, so no token would be accepted", "give the value used in the provider's tokens")));
        return options;
    }

    /// <summary>Errors for settings that lack the setting they depend on.</summary>
    public static IEnumerable<ConfigError> CheckIneffectiveKeys(EffectiveConfig config) =>
        ((ConfigKey[])[SecurityKeys.TokenKeys, SecurityKeys.TokenAuthority, SecurityKeys.TokenClientIds, SecurityKeys.TokenGroupsClaim])
            .Where(key => config.Text(key).Length > 0 && config.Text(SecurityKeys.TokenIssuer).Length == 0)
            .Select(key => config.Error(key, "has no effect without Auth:TokenIssuer", "set that to the iss claim of the tokens"));

    private static T? ReadFile<T>(EffectiveConfig config, ConfigKey key, Func<string, T> read, string remedy, List<ConfigError> errors)
        where T : class
    {
        try
        {
            return config.Text(key) is { Length: > 0 } file ? read(file) : null;
        }
        catch (InvalidDataException e)
        {
            errors.Add(config.Error(key, $"cannot be used: {e.Message}", remedy));
            return null;
        }
    }

    [GeneratedRegex(@"(?<!\\);")]
    private static partial Regex Semicolon();

    [GeneratedRegex(@"(?<!\\),")]
    private static partial Regex Comma();
}
