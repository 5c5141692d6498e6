using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>whoami</c>, and <c>user set</c>, <c>list</c> and <c>delete</c>.</summary>
internal static class UserCommands
{
    /// <summary>Creates the command group.</summary>
    public static CliCommand Create() => new("user", "Manage users and their passwords.") { Set(), List(), Delete() };

    /// <summary>The command.</summary>
    public static CliCommand WhoAmI() => new("whoami", "Show the principal that the broker authenticates you as.")
    {
        Examples = [("whoami", "with the current profile"), ("whoami --user shop", "try a password")],
        Run = async (context, ct) =>
        {
            await using LogBrokerClient client = context.CreateClient();
            CallerDescription caller = await WhoAmIAsync(context, client, ct);
            context.Output.Single(new OutputRecord
            {
                { "principal", caller.Principal },
                { "method", caller.Method },
                { "groups", caller.Groups, caller.Groups.Count == 0 ? "none" : string.Join(", ", caller.Groups) },
                { "unrestricted", caller.IsUnrestricted, caller.IsUnrestricted ? "yes" : "no" },
                { "servers", context.Servers },
            });
            return ExitCode.Ok;
        },
    };

    /// <summary>Creates a client, and warns if its broker does not enforce users and ACLs. The caller disposes of it.</summary>
    public static async Task<LogBrokerClient> ConnectAsync(CommandContext context, CancellationToken ct)
    {
        LogBrokerClient client = context.CreateClient();
        try
        {
            await WhoAmIAsync(context, client, ct);
            return client;
        }
        catch
        {
            await client.DisposeAsync();
            throw;
        }
    }

    private static async Task<CallerDescription> WhoAmIAsync(CommandContext context, LogBrokerClient client, CancellationToken ct)
    {
        CallerDescription caller = await client.Access.WhoAmIAsync(ct);
        if (caller.Method == "none")
        {
            context.Info("note: this broker has no authentication, so passwords and ACLs are stored but not enforced");
        }

        return caller;
    }

    private static Argument<string> Name() => new("name") { HelpName = "NAME", Description = "The user." };

    private static CliCommand Set()
    {
        Argument<string> name = Name();
        var password = new PasswordSource();
        return new CliCommand("set", "Create a user, or replace the password.")
        {
            Arguments = { name },
            Options = { password.Stdin, password.File },
            Examples = [("user set shop", "prompts for the password"), ("user set shop --password-file shop.txt", "for scripts")],
            Details = "A password has 8 to 1,024 bytes. A new user has no permissions; grant them with logbroker acl allow.",
            Run = async (context, ct) =>
            {
                string user = UserNames.Of(context.Arguments.GetRequiredValue(name), "NAME");
                await using LogBrokerClient client = await ConnectAsync(context, ct);
                if (client.Options.Tls is null)
                {
                    context.Info($"note: without TLS the password goes to {context.Servers} unencrypted");
                }

                await client.Access.SetUserAsync(user, await password.ReadAsync(context, user, isNew: true, ct), ct);
                context.ReportResult(new OutputRecord { { "name", user } }, $"set the password of user {user}");
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand List() => new("list", "List the users who have a password.")
    {
        Examples = [("user list", "certificate and token users are not stored, so not listed")],
        Run = async (context, ct) =>
        {
            await using LogBrokerClient client = await ConnectAsync(context, ct);
            IReadOnlyList<UserDescription> users = await client.Access.ListUsersAsync(ct);
            context.List(
                "users",
                [.. users.Select(u => new OutputRecord { { "name", u.Name }, { "mechanisms", u.Mechanisms } })],
                "no users yet; create one with: logbroker user set NAME");
            return ExitCode.Ok;
        },
    };

    private static CliCommand Delete()
    {
        Argument<string> name = Name();
        Option<bool> yes = new ChangeConfirmation().Yes;
        return new CliCommand("delete", "Delete a user's password, and end the calls authenticated with it.")
        {
            Arguments = { name },
            Options = { yes },
            Examples = [("user delete shop", "the user's ACLs are kept")],
            Run = async (context, ct) =>
            {
                string user = UserNames.Of(context.Arguments.GetRequiredValue(name), "NAME");
                await using LogBrokerClient client = await ConnectAsync(context, ct);
                await context.ConfirmAsync(context.Arguments.GetValue(yes), $"delete user {user}?", ct);
                await client.Access.DeleteUserAsync(user, ct);
                context.ReportResult(
                    new OutputRecord { { "name", user } },
                    $"deleted user {user}; remove the ACLs with: logbroker acl delete {ShellCommandLine.Quoted(user)}");
                return ExitCode.Ok;
            },
        };
    }
}
