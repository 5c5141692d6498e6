using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>group reset</c>, <c>group alter</c> and <c>group delete</c>.</summary>
internal static class GroupChangeCommands
{
    /// <summary>Shows a plan for a group's committed offsets, and applies it with <c>--apply</c>.</summary>
    public static CliCommand Reset()
    {
        Argument<string> group = GroupCommands.Group();
        var topics = new Argument<string[]>("topic")
        {
            HelpName = "TOPIC",
            Description = "Only these topics. Default: all topics with committed offsets.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var target = new ResetTarget();
        Option<bool> apply = Options.Switch("--apply", null, "Set the offsets. Without this, only show the plan.");
        Option<bool> yes = Options.Switch("--yes", "-y", "Accepted for consistency; this command never prompts.");
        return new CliCommand("reset", "Show what a group's offsets would be set to; --apply sets them.")
        {
            Arguments = { group, topics },
            Options = { target.To, target.ToGroup, target.ToFile, target.Partitions, apply, yes },
            Examples =
            [
                ("group reset billing --to start", "the plan to read everything again; changes nothing"),
                ("group reset billing orders --to @-1h --apply", "the last hour of one topic again"),
                ("group reset billing orders --to 1=48 --apply", "partition 1 continues at offset 48; the others stay"),
                ("group reset billing --to-group billing-old --apply", "copies another group's offsets"),
                ("group reset billing --to-file billing.tsv --apply", "restores an export, or applies a saved plan"),
            ],
            Details = "The group must have no active members: stop them first. A group that does not exist is created.",
            Run = (context, ct) =>
            {
                string name = GroupCommands.CheckedGroup(context.Arguments.GetRequiredValue(group));
                string[]? chosen = context.Arguments.GetValue(topics) is { Length: > 0 } some ? [.. some.Distinct()] : null;
                return ResetAsync(
                    context,
                    name,
                    client => target.PlanAsync(context, client, name, chosen, ct),
                    context.Arguments.GetValue(apply),
                    ct);
            },
        };
    }

    private static async Task<ExitCode> ResetAsync(
        CommandContext context, string group, Func<LogBrokerClient, Task<PlannedReset>> plan, bool applies, CancellationToken ct)
    {
        bool isSent = false;
        try
        {
            await using LogBrokerClient client = context.CreateClient();
            PlannedReset reset = await plan(client);
            OffsetPlan planned = reset.Plan;
            GroupDescription? described = await FindAsync(client, group, ct);
            context.Output.List("changes", planned.Changes.Select(GroupRecords.OffsetChangeRecord));
            context.Host.Stdout.Flush();
            foreach (string notice in ResetNotices.Of(reset.Clamps))
            {
                context.Info("warning: " + notice);
            }

            if (!applies)
            {
                context.Info(described is { Members.Count: > 0 }
                    ? $"nothing was changed; --apply would be refused: {DescribeMembers(described)}"
                    : "nothing was changed; add --apply to do it");
                return ExitCode.Ok;
            }

            if (described is { Members.Count: > 0 })
            {
                throw GroupNotEmpty(described);
            }

            ct.ThrowIfCancellationRequested();
            isSent = true;
            await planned.ApplyAsync(cancellationToken: ct);
            context.Info($"set {HumanSize.Counted(planned.Changes.Count, "offset")} of group {group}");
            return ExitCode.Ok;
        }
        catch (LogBrokerException e) when (isSent && e.Reason == ErrorCode.Timeout)
        {
            throw new CliException(
                ExitCode.Timeout,
                $"outcome unknown: the offsets of group {group} may or may not have been set: {ErrorText.Of(e, context)}",
                $"check with: logbroker group export {group}");
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context.Info(isSent
                ? $"interrupted: the offsets of group {group} may or may not have been set; check with: logbroker group export {group}"
                : "interrupted: nothing was changed");
            return ExitCode.Interrupted;
        }
    }

    /// <summary>Sets or removes a group's filter.</summary>
    public static CliCommand Alter()
    {
        Argument<string> group = GroupCommands.Group();
        Option<string?> filter = FilterOption.Create("The filter that all members must have; '' removes it.");
        return new CliCommand("alter", "Change the filter of a group without members.")
        {
            Arguments = { group },
            Options = { filter },
            Examples =
            [
                ("group alter refunds --filter 'header.type = refund'", "members must then have this filter"),
                ("group alter refunds --filter ''", "members must then have none"),
            ],
            Details = "The offsets stay; group reset reads earlier records again. A group that does not exist is created.",
            Run = async (context, ct) =>
            {
                string name = GroupCommands.CheckedGroup(context.Arguments.GetRequiredValue(group));
                string query = FilterOption.Read(context.Arguments, filter)
                    ?? throw CliException.Usage("nothing to change", "give --filter QUERY, or --filter '' to remove it");
                await using LogBrokerClient client = context.CreateClient();
                if (await FindAsync(client, name, ct) is { Members.Count: > 0 } described)
                {
                    throw GroupNotEmpty(described);
                }

                await client.Groups.SetFilterAsync(name, query, ct);
                if (context.HasOutputFormat)
                {
                    context.Output.List("groups", [new OutputRecord { { "group", name }, { "filter", query } }]);
                }
                else
                {
                    context.Info(query.Length == 0 ? $"group {name} has no filter now" : $"set the filter of group {name}");
                }

                return ExitCode.Ok;
            },
        };
    }

    /// <summary>Deletes groups and their committed offsets.</summary>
    public static CliCommand Delete()
    {
        var names = new Argument<string[]>("group")
        {
            HelpName = "GROUP",
            Description = "One or more groups.",
            Arity = ArgumentArity.OneOrMore,
        };
        Option<bool> ifExists = Options.Switch("--if-exists", null, "Do not fail if a group does not exist.");
        var change = new ChangeConfirmation();
        return new CliCommand("delete", "Delete groups without members, and their committed offsets.")
        {
            Arguments = { names },
            Options = { ifExists, change.Yes, change.DryRun },
            Examples =
            [
                ("group delete billing-old", "shows what would be deleted, and prompts"),
                ("group delete billing-old --yes", "without a prompt"),
            ],
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                var found = new List<GroupDescription>();
                foreach (string name in context.Arguments.GetRequiredValue(names).Distinct().Select(GroupCommands.CheckedGroup))
                {
                    GroupDescription? described = context.Arguments.GetValue(ifExists)
                        ? await FindAsync(client, name, ct)
                        : await client.Groups.DescribeAsync(name, ct);
                    if (described is null)
                    {
                        context.Info($"there is no group {name}");
                        continue;
                    }

                    found.Add(described.Members.Count == 0 ? described : throw GroupNotEmpty(described));
                    ChangeConfirmation.DiffLine(
                        context, '-', $"group {name}: offsets of {HumanSize.Counted(described.Partitions.Count, "partition")}");
                }

                bool isDry = context.Arguments.GetValue(change.DryRun);
                if (!isDry && found.Count > 0)
                {
                    string what = found.Count == 1 ? $"group {found[0].Group}" : $"{found.Count} groups";
                    await context.ConfirmAsync(context.Arguments.GetValue(change.Yes), $"delete {what} permanently?", ct);
                }

                foreach (GroupDescription one in found)
                {
                    await client.Groups.DeleteAsync(one.Group, isDry, ct);
                }

                if (context.HasOutputFormat)
                {
                    context.Output.List("groups", found.Select(g => new OutputRecord { { "group", g.Group } }));
                }
                else if (found.Count > 0)
                {
                    context.Info(isDry ? "nothing was deleted (dry run)" : $"deleted {HumanSize.Counted(found.Count, "group")}");
                }

                return ExitCode.Ok;
            },
        };
    }

    private static async Task<GroupDescription?> FindAsync(LogBrokerClient client, string group, CancellationToken ct)
    {
        try
        {
            return await client.Groups.DescribeAsync(group, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownGroup)
        {
            return null;
        }
    }

    private static CliException GroupNotEmpty(GroupDescription group) => new(
        ErrorCatalogue.Get(ErrorCode.GroupNotEmpty).Exit, $"refused, nothing was changed: {DescribeMembers(group)}",
        "stop them, then try again");

    private static string DescribeMembers(GroupDescription group) =>
        $"group {group.Group} has {HumanSize.Counted(group.Members.Count, "active member")}: {GroupRecords.Names(group)}";
}
