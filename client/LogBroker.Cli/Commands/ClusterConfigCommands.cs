using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster config</c>: shows and changes the cluster's defaults.</summary>
internal static class ClusterConfigCommands
{
    private const int TopicsNamedMax = 20;

    public static CliCommand Create() =>
        new("config", "Show and change the cluster's defaults for topics, offsets and transactional ids.") { Show(), Set(), Unset() };

    private static CliCommand Show() => new("show", "List the defaults, and where each value comes from.")
    {
        Examples = [("cluster config show", "key, value, origin")],
        Details = "The origin is cluster (set by this command), broker (the nodes' configuration) or default (built in).",
        Run = async (context, ct) =>
        {
            await using LogBrokerClient client = context.CreateClient();
            context.Output.List("defaults", (await client.Cluster.ListDefaultsAsync(ct)).Select(ToRecord));
            return ExitCode.Ok;
        },
    };

    private static CliCommand Set()
    {
        var pairs = new Argument<string[]>("values")
        {
            HelpName = "KEY=VALUE",
            Description = "The new values.",
            Arity = ArgumentArity.OneOrMore,
        };
        var change = new ChangeConfirmation();
        return new CliCommand("set", "Change defaults while the cluster runs. They win over the nodes' configuration.")
        {
            Arguments = { pairs },
            Options = { change.Yes, change.DryRun },
            Examples =
            [
                ("cluster config set retention.ms=30d", "shows the change, its topics and what it deletes, and prompts"),
                ("cluster config set retention.ms=-1 offsets.retention.ms=90d --yes", "without a prompt"),
            ],
            Details = "A default applies at once to every topic that has no value of its own.\n"
                + "After the first set, no node can be downgraded to 0.6.0.",
            Run = (context, ct) =>
                ChangeAsync(context, change, KeyValuePairs.Parse(context.Arguments.GetRequiredValue(pairs), "cluster config set"), [], ct),
        };
    }

    private static CliCommand Unset()
    {
        var keys = new Argument<string[]>("key") { HelpName = "KEY", Description = "The keys.", Arity = ArgumentArity.OneOrMore };
        var change = new ChangeConfirmation();
        return new CliCommand("unset", "Return defaults to the nodes' configuration, or to the built-in value if no node has the key.")
        {
            Arguments = { keys },
            Options = { change.Yes, change.DryRun },
            Examples = [("cluster config unset retention.ms --dry-run", "what would change, and what would be deleted?")],
            Run = (context, ct) => ChangeAsync(context, change, [], context.Arguments.GetRequiredValue(keys), ct),
        };
    }

    private static async Task<ExitCode> ChangeAsync(
        CommandContext context, ChangeConfirmation change, Dictionary<string, string> set, string[] unset, CancellationToken ct)
    {
        await using LogBrokerClient client = context.CreateClient();
        ClusterDefaultsUpdate plan = await client.Cluster.UpdateDefaultsAsync(set, unset, validateOnly: true, ct);
        foreach ((ClusterDefault before, ClusterDefault after) in plan.Changes)
        {
            ChangeConfirmation.DiffLine(context, '-', $"{before.Key}={before.Value} ({TopicRecords.Origin(before.Origin)})");
            ChangeConfirmation.DiffLine(context, '+', $"{after.Key}={after.Value} ({TopicRecords.Origin(after.Origin)})");
        }

        await ShowTopicsAsync(context, client, plan, ct);
        await MessageSizeWarning.WriteAsync(context, client, set, ct);
        bool isDryRun = context.Arguments.GetValue(change.DryRun);
        if (plan.Changes.Count > 0 && !isDryRun)
        {
            await context.ConfirmAsync(context.Arguments.GetValue(change.Yes), "change the cluster's defaults?", ct);
            await client.Cluster.UpdateDefaultsAsync(set, unset, validateOnly: false, ct);
        }

        string outcome = isDryRun ? "nothing was changed (dry run)" : $"changed {HumanSize.Counted(plan.Changes.Count, "default")}";
        var result = new OutputRecord
        {
            { "defaults", plan.Changes.Select(changed => ToRecord(changed.After)).ToList() },
            { "topics", plan.Topics.Select(topic => topic.Topic).ToList() },
        };
        context.ReportResult(result, plan.Changes.Count == 0 ? "nothing to change" : outcome);
        return ExitCode.Ok;
    }

    private static async Task ShowTopicsAsync(
        CommandContext context, LogBrokerClient client, ClusterDefaultsUpdate plan, CancellationToken ct)
    {
        if (plan.Changes.Count == 0)
        {
            return;
        }

        string[] named = [.. plan.Topics.Take(TopicsNamedMax).Select(topic => topic.Topic)];
        string more = plan.TopicsTotal > named.Length ? $" and {plan.TopicsTotal - named.Length} more" : "";
        string names = named.Length > 0 ? $": {string.Join(", ", named)}{more}" : "";
        context.Info($"affects {HumanSize.Counted(plan.TopicsTotal, "topic")}{names}");
        ChangeConfirmation.Show(context, await SettingsPlan.OfDefaultsAsync(client, plan, ct));
    }

    private static OutputRecord ToRecord(ClusterDefault entry) =>
        TopicRecords.Config(new TopicConfigEntry(entry.Key, entry.Value, entry.Origin, entry.Documentation));
}
