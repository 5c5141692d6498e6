using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>whoami</c>, and <c>user set</c>, <c>list</c> and <c>delete</c>.</summary>
internal static class UserCommands
{
    /// <summary>The group.</summary>
    public static CliCommand Create() => new("user", "Keep the users who have a password.") { Set(), List(), Delete() };

    /// <summary>The command.</summary>
    public static CliCommand WhoAmI() => new("whoami", "Show who you are to the broker.")
    {
        Examples = [("whoami", "by the current profile"), ("whoami --user shop", "try a password")],
        Run = async (context, ct) =>
        {
            await using LogBrokerClient client = context.CreateClient();
            CallerDescription caller = await AskAsync(context, client, ct);
            context.Output.Single(new OutputRecord
            {
                { "principal", caller.Principal },
                { "method", caller.Method },
                { "unrestricted", caller.IsUnrestricted, caller.IsUnrestricted ? "yes" : "no" },
                { "servers", context.Servers },
            });
            return ExitCode.Ok;
        },
    };

    /// <summary>Makes a client, and says so when users and rules have no effect on its broker; the caller disposes of it.</summary>
    public static async Task<LogBrokerClient> ConnectAsync(CommandContext context, CancellationToken ct)
    {
        LogBrokerClient client = context.CreateClient();
        try
        {
            await AskAsync(context, client, ct);
            return client;
        }
        catch
        {
            await client.DisposeAsync();
            throw;
        }
    }

    private static async Task<CallerDescription> AskAsync(CommandContext context, LogBrokerClient client, CancellationToken ct)
    {
        CallerDescription caller = await client.Access.WhoAmIAsync(ct);
        if (caller.Method == "none")
        {
            context.Note("note: this broker has no authentication, so passwords and access rules are kept but not enforced");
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
            Examples = [("user set shop", "asks for the password"), ("user set shop --password-file shop.txt", "for scripts")],
            Details = "A password has 8 to 1,024 bytes. A new user may do nothing until logbroker acl allow says so.",
            Run = async (context, ct) =>
            {
                string user = UserNames.Of(context.Arguments.GetRequiredValue(name), "NAME");
                await using LogBrokerClient client = await ConnectAsync(context, ct);
                if (client.Options.Tls is null)
                {
                    context.Note($"note: without TLS the password goes to {context.Servers} unencrypted");
                }

                await client.Access.SetUserAsync(user, await password.ReadAsync(context, user, isNew: true, ct), ct);
                context.Outcome(new OutputRecord { { "name", user } }, $"set the password of user {user}");
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand List() => new("list", "List the users who have a password.")
    {
        Examples = [("user list", "not those of certificates and tokens, which the broker does not keep")],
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
        Option<bool> yes = new TopicChange().Yes;
        return new CliCommand("delete", "Delete a user's password, and end the calls that it let in.")
        {
            Arguments = { name },
            Options = { yes },
            Examples = [("user delete shop", "the user's access rules stay")],
            Run = async (context, ct) =>
            {
                string user = UserNames.Of(context.Arguments.GetRequiredValue(name), "NAME");
                await using LogBrokerClient client = await ConnectAsync(context, ct);
                await context.ConfirmAsync(context.Arguments.GetValue(yes), $"delete user {user}?", ct);
                await client.Access.DeleteUserAsync(user, ct);
                context.Outcome(
                    new OutputRecord { { "name", user } },
                    $"deleted user {user}; access rules stay until: logbroker acl delete {RepeatedCommand.Quoted(user)}");
                return ExitCode.Ok;
            },
        };
    }
}
