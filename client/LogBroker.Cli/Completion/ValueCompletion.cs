using System.CommandLine;
using System.CommandLine.Completions;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>
/// Completes the value of an option or argument, chosen by its placeholder in the help, such as TOPIC. Topic and group names come from the
/// broker. The user is waiting, so a failure or a slow response yields no names and no message.
/// </summary>
/// <param name="host">The environment.</param>
/// <param name="tree">All commands.</param>
/// <param name="command">The command being typed.</param>
/// <param name="connection">The connection options typed so far.</param>
internal sealed class ValueCompletion(CliHost host, CommandTree tree, Command command, IReadOnlyList<string> connection)
{
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns the values for a symbol with the given <paramref name="helpName"/>.</summary>
    public async Task<CompletionResponse> OfAsync(Symbol symbol, string? helpName, CancellationToken ct)
    {
        string? group = command.Parents.FirstOrDefault()?.Name;
        bool isProfile = symbol.Name.EndsWith("-profile", StringComparison.Ordinal) || (symbol is Argument && group == "profile");
        return helpName switch
        {
            "FILE" or "FILE|-" or "COMMAND" => new CompletionResponse("files", []),
            "DIR" => new CompletionResponse(command.Name == "dump" ? "files" : "directories", []),
            "POSITION" => CompletionResponse.Of(["start", "end"]),
            "NAME" when isProfile => CompletionResponse.Of(Profiles()),
            "NAME" when symbol is Argument && group == "user" => CompletionResponse.Of(await FetchAsync(UsersAsync, ct)),
            "TOPIC" or "SOURCE" or "TARGET" when group != "storage" => CompletionResponse.Of(await FetchAsync(TopicsAsync, ct)),
            "GROUP" => CompletionResponse.Of(await FetchAsync(GroupsAsync, ct)),
            "QUEUE" => CompletionResponse.Of(await FetchAsync(QueuesAsync, ct)),
            "KEY" when group == "queue" => CompletionResponse.Of(await FetchAsync(QueueKeysAsync, ct)),
            "KEY=VALUE" when group == "queue" =>
                CompletionResponse.Of((await FetchAsync(QueueKeysAsync, ct)).Select(k => k + "=")) with { Kind = "keys" },
            "KEY=VALUE" when group == "topic" =>
                CompletionResponse.Of((await FetchAsync(TopicKeysAsync, ct)).Select(k => k + "=")) with { Kind = "keys" },
            "KEY" when group is "topic" or "config" => CompletionResponse.Of(await FetchAsync(TopicKeysAsync, ct)),
            _ => CompletionResponse.Of(symbol.GetCompletions(CompletionContext.Empty).Select(c => c.Label)),
        };
    }

    private static async Task<IEnumerable<string>> TopicsAsync(LogBrokerClient client, CancellationToken ct) =>
        await client.Topics.ListAsync(includeInternal: false, ct).Select(t => t.Name).ToListAsync(ct);

    private static async Task<IEnumerable<string>> GroupsAsync(LogBrokerClient client, CancellationToken ct) =>
        (await client.Groups.ListAsync(ct)).Select(g => g.Group);

    private static async Task<IEnumerable<string>> QueuesAsync(LogBrokerClient client, CancellationToken ct) =>
        await client.Queues.ListAsync(ct).Select(q => q.Name).ToListAsync(ct);

    private static async Task<IEnumerable<string>> QueueKeysAsync(LogBrokerClient client, CancellationToken ct) =>
        (await client.Queues.ListAsync(ct).FirstOrDefaultAsync(ct))?.Settings.Select(s => s.Key) ?? [];

    private static async Task<IEnumerable<string>> UsersAsync(LogBrokerClient client, CancellationToken ct) =>
        (await client.Access.ListUsersAsync(ct)).Select(u => u.Name);

    /// <summary>Every topic has all configuration keys, so any topic can supply them.</summary>
    private static async Task<IEnumerable<string>> TopicKeysAsync(LogBrokerClient client, CancellationToken ct) =>
        (await client.Topics.ListAsync(includeInternal: true, ct).FirstOrDefaultAsync(ct)) is { } any
            ? (await client.Topics.GetAsync(any.Name, ct)).Config.Select(c => c.Key)
            : [];

    private IEnumerable<string> Profiles()
    {
        try
        {
            return ProfileFile.Load(host.Environment).Profiles.Keys.Order(StringComparer.Ordinal);
        }
        catch (InvalidDataException)
        {
            return [];
        }
    }

    private async Task<IEnumerable<string>> FetchAsync(
        Func<LogBrokerClient, CancellationToken, Task<IEnumerable<string>>> fetch, CancellationToken ct)
    {
        // No terminal, so that there is no password prompt.
        var quietHost = new CliHost { Stdout = Stream.Null, Stderr = TextWriter.Null, Stdin = Stream.Null, Environment = host.Environment };
        try
        {
            var context = new CommandContext(quietHost, tree.Root.Parse(connection, CliApp.Parsing), tree.Globals);
            TimeSpan timeout = context.Arguments.GetValue(tree.Globals.Timeout) is null ? FetchTimeout : context.Timeout!.Value;
            await using LogBrokerClient client = context.CreateClient(timeout);
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct);
            deadline.CancelAfter(timeout);
            return (await fetch(client, deadline.Token)).Order(StringComparer.Ordinal);
        }
        catch (Exception e) when (e is LogBrokerException or CliException or OperationCanceledException or InvalidOperationException)
        {
            return [];
        }
    }
}
