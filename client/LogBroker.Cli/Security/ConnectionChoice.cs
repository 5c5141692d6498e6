using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Where a command connects to and as whom: by its options, then the environment, then the profile.</summary>
internal static class ConnectionChoice
{
    /// <summary>What the options alone say, with paths that hold in any working directory.</summary>
    public static ClientProfile Given(CommandContext context) => new()
    {
        Servers = context.Arguments.GetValue(context.Globals.Servers)?.Trim() is { Length: > 0 } servers ? servers : null,
        Tls = context.Arguments.GetValue(context.Globals.Tls) ? true : null,
        TlsDirectory = PathOf(context, context.Globals.TlsDirectory),
        AuthorityFile = PathOf(context, context.Globals.TlsAuthority),
        User = context.Arguments.GetValue(context.Globals.User) is { } user ? UserNames.Of(user, "--user") : null,
    };

    /// <summary>Puts it together, and asks a person for a password that is missing.</summary>
    public static LogBrokerClientOptions Make(CommandContext context) => Checked(() =>
    {
        ClientProfile chosen = Given(context).Complete(context.Arguments.GetValue(context.Globals.Profile), context.Host.Environment);
        if (chosen is { User: { } user, Password: null, PasswordFile: null, Token: null, TokenFile: null })
        {
            string question = $"password of {UserNames.Of(user, "LOGBROKER_USER")}";
            const string Ways = "set LOGBROKER_PASSWORD_FILE or LOGBROKER_PASSWORD, or keep it in a profile: logbroker profile set --help";
            chosen = chosen with { Password = PasswordPrompt.Ask(context.Host, question, Ways) };
        }

        return chosen.ToOptions();
    });

    /// <summary>Makes a usage error of what the SDK finds wrong with options and files.</summary>
    public static T Checked<T>(Func<T> make)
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
