using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Resolves a command's servers and credentials: from its options, then the environment, then the profile.</summary>
internal static class ConnectionResolver
{
    /// <summary>The settings from the options alone, with absolute paths.</summary>
    public static ClientProfile FromOptions(CommandContext context) => new()
    {
        Servers = context.Arguments.GetValue(context.Globals.Servers)?.Trim() is { Length: > 0 } servers ? servers : null,
        Tls = context.Arguments.GetValue(context.Globals.Tls) ? true : null,
        TlsDirectory = PathOf(context, context.Globals.TlsDirectory),
        AuthorityFile = PathOf(context, context.Globals.TlsAuthority),
        User = context.Arguments.GetValue(context.Globals.User) is { } user ? UserNames.Of(user, context.Globals.User.Name) : null,
    };

    /// <summary>Builds the client options, and prompts for a missing password.</summary>
    public static LogBrokerClientOptions Resolve(CommandContext context) =>
        Resolve(context, FromOptions(context), context.Arguments.GetValue(context.Globals.Profile), context.Host.Environment);

    /// <summary>
    /// Resolves a second cluster from its servers or profile only, so that the first one's credentials are not sent to it.
    /// </summary>
    public static LogBrokerClientOptions OfOtherCluster(CommandContext context, string? servers, string? profile) =>
        servers is not null && string.IsNullOrWhiteSpace(servers)
            ? throw CliException.Usage("--to-servers is empty; give HOST:PORT")
            : Resolve(context, new ClientProfile { Servers = servers }, profile,
                v => LocatesProfiles(v) ? context.Host.Environment(v) : null);

    private static LogBrokerClientOptions Resolve(
        CommandContext context, ClientProfile given, string? profile, Func<string, string?> environment) => OrUsageError(() =>
    {
        ClientProfile chosen = ApplyProfile(context, given, profile, environment);
        if (chosen is { User: { } user, Password: null, PasswordFile: null, Token: null, TokenFile: null })
        {
            string prompt = $"password of {UserNames.Of(user, "LOGBROKER_USER")}";
            const string Hint = "set LOGBROKER_PASSWORD_FILE or LOGBROKER_PASSWORD, or keep it in a profile: logbroker profile set --help";
            chosen = chosen with { Password = PasswordPrompt.Read(context.Host, prompt, Hint) };
        }

        return chosen.ToOptions();
    });

    /// <summary>
    /// Completes the settings from the profile. A damaged profiles file is ignored if servers are given and no profile is named. But the
    /// file may have required TLS, so this still fails if records would then cross a network in plaintext without the user choosing that.
    /// </summary>
    private static ClientProfile ApplyProfile(
        CommandContext context, ClientProfile given, string? profile, Func<string, string?> environment)
    {
        try
        {
            return given.Complete(profile, environment);
        }
        catch (Exception e) when (e is InvalidDataException or ArgumentException
            && profile is null && string.IsNullOrWhiteSpace(environment("LOGBROKER_PROFILE")))
        {
            ClientProfile withoutProfile = given.Complete(null, name => LocatesProfiles(name) ? null : environment(name));
            if (withoutProfile.Servers is not { } servers)
            {
                throw;
            }

            bool hasSecurity = withoutProfile != new ClientProfile { Servers = servers };
            if (!hasSecurity && !servers.Split(',', StringSplitOptions.TrimEntries).All(IsLoopback))
            {
                throw CliException.Usage(
                    e.Message,
                    $"a profile may require TLS to {servers}; to run without the file, add --tls or set LOGBROKER_PROFILES=/dev/null");
            }

            context.Info($"warning: no profile is used: {e.Message}");
            return withoutProfile;
        }
    }

    private static bool IsLoopback(string server) => Uri.TryCreate("http://" + server, UriKind.Absolute, out Uri? uri) && uri.IsLoopback;

    /// <summary>True for the variables that locate the profiles file.</summary>
    private static bool LocatesProfiles(string variable) =>
        variable is "LOGBROKER_PROFILES" or "XDG_CONFIG_HOME" or "HOME" or "USERPROFILE";

    /// <summary>Turns the SDK's errors about options and files into usage errors.</summary>
    public static T OrUsageError<T>(Func<T> make)
    {
        try
        {
            return make();
        }
        catch (FormatException e)
        {
            throw CliException.Usage("--servers: " + e.Message);
        }
        catch (Exception e) when (e is ArgumentException or InvalidDataException)
        {
            throw CliException.Usage(e.Message);
        }
    }

    /// <summary>The full path that an option names, or null.</summary>
    public static string? PathOf(CommandContext context, Option<string?> option) => context.Arguments.GetValue(option) switch
    {
        null => null,
        "" => throw CliException.Usage($"{option.Name} is empty; give a path"),
        var path => Path.GetFullPath(path),
    };
}
