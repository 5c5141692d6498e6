using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>acl allow</c>, <c>deny</c>, <c>list</c> and <c>delete</c>.</summary>
internal static class AclCommands
{
    public static CliCommand Create() => new("acl", "Manage ACLs. Anything that no rule allows is denied.")
    {
        Add(
            AccessPermission.Allow,
            "Grant permissions to a user or group.",
            ("acl allow shop --producer --topic orders", "write to a topic"),
            ("acl allow billing --consumer -t orders -g billing", "read it with a group"),
            ("acl allow shop --operation all --topic shop. --prefix", "everything on topics that begin with shop."),
            ("acl allow Group:sales --consumer -t orders -g reports", "for tokens that list the group sales"),
            ("acl allow monitor --operation describe --cluster", "cluster status and cluster health")),
        Add(
            AccessPermission.Deny,
            "Deny permissions to a user or group. This overrides allow rules.",
            ("acl deny shop --operation delete --topic '*'", "may not delete topics or records")),
        List(),
        Delete(),
    };

    private static CliCommand Add(AccessPermission permission, string description, params (string, string)[] examples)
    {
        var options = new RuleOptions();
        var command = new CliCommand(RuleOptions.KebabCaseName(permission), description)
        {
            Examples = examples,
            Run = async (context, ct) =>
            {
                AccessRule[] rules = options.Rules(context.Arguments, permission);
                foreach (AccessRule rule in rules)
                {
                    RequireNoWildcard(rule);
                }

                await using LogBrokerClient client = await UserCommands.ConnectAsync(context, ct);
                await client.Access.CreateRulesAsync(rules, ct);
                if (PrincipalNames.WarningOf(rules[0]) is { } warning)
                {
                    context.Info("warning: " + warning);
                }

                foreach (var rule in rules)
                {
                    ChangeConfirmation.DiffLine(context, '+', AclRules.TextOf(rule));
                }

                return Report(context, rules, $"added {HumanSize.Counted(rules.Length, "rule")}");
            },
        };
        return options.AddTo(command, isFilter: false);
    }

    private static CliCommand List()
    {
        var options = new RuleOptions();
        var command = new CliCommand("list", "List ACL rules.")
        {
            Examples =
            [
                ("acl list shop", "the rules that name this user"),
                ("acl list --topic orders", "all rules for this topic, including prefixes and '*'"),
            ],
            Run = async (context, ct) =>
            {
                AccessRuleFilter[] filters = options.Filters(context.Arguments, AccessPattern.Match);
                await using LogBrokerClient client = await UserCommands.ConnectAsync(context, ct);
                context.List("rules", [.. (await FindAsync(client, filters, ct)).Select(RecordOf)], "no rule matches");
                return ExitCode.Ok;
            },
        };
        return options.AddTo(command, isFilter: true);
    }

    private static CliCommand Delete()
    {
        var options = new RuleOptions();
        var change = new ChangeConfirmation();
        Option<bool> dryRun = Options.Switch("--dry-run", null, "Show the matching rules without deleting them.");
        Option<bool> all = Options.Switch("--all", null, "Delete every rule; required when no filter is given.");
        var command = new CliCommand("delete", "Delete ACL rules.")
        {
            Options = { all, change.Yes, dryRun },
            Examples =
            [
                ("acl delete shop", "all rules that name this user"),
                ("acl delete shop --producer --topic orders", "undoes acl allow with the same arguments"),
            ],
            Run = async (context, ct) =>
            {
                AccessRuleFilter[] filters = options.Filters(context.Arguments, AccessPattern.Literal);
                if (filters.Contains(new AccessRuleFilter()) && !context.Arguments.GetValue(all))
                {
                    throw CliException.Usage("this would delete every rule; name a user or a resource, or add --all");
                }

                await using LogBrokerClient client = await UserCommands.ConnectAsync(context, ct);
                AccessRule[] found = await FindAsync(client, filters, ct);
                if (found.Length == 0)
                {
                    throw new CliException(ExitCode.NotFound, "no rule matches", "a prefix needs --prefix; see: logbroker acl list");
                }

                foreach (var rule in found)
                {
                    ChangeConfirmation.DiffLine(context, '-', AclRules.TextOf(rule));
                }

                if (context.Arguments.GetValue(dryRun))
                {
                    return Report(context, found, "nothing was deleted (dry run)");
                }

                string prompt = $"delete {HumanSize.Counted(found.Length, "rule")}?";
                await context.ConfirmAsync(context.Arguments.GetValue(change.Yes), prompt, ct);
                IReadOnlyList<AccessRule> deleted = await client.Access.DeleteRulesMatchingAnyAsync(filters, ct);
                return Report(context, deleted, $"deleted {HumanSize.Counted(deleted.Count, "rule")}");
            },
        };
        return options.AddTo(command, isFilter: true);
    }

    private static void RequireNoWildcard(AccessRule rule)
    {
        if (AclRules.HasMisplacedWildcard(rule))
        {
            throw CliException.Usage(
                $"--{RuleOptions.KebabCaseName(rule.Resource)} {ShownValue.Of(rule.Name)}: "
                + "write '*' alone, or use --prefix and leave out the *");
        }
    }

    private static async Task<AccessRule[]> FindAsync(LogBrokerClient client, AccessRuleFilter[] filters, CancellationToken ct)
    {
        AccessRuleFilter requested = filters is [var only] ? only : new AccessRuleFilter { Principal = filters[0].Principal };
        IReadOnlyList<AccessRule> rules = await client.Access.ListRulesAsync(requested, ct);
        return [.. rules.Where(rule => filters.Length == 1 || filters.Any(filter => filter.Matches(rule)))];
    }

    private static ExitCode Report(CommandContext context, IEnumerable<AccessRule> rules, string message)
    {
        if (context.HasOutputFormat)
        {
            context.Output.List("rules", rules.Select(RecordOf));
        }

        context.Info(message);
        return ExitCode.Ok;
    }

    private static OutputRecord RecordOf(AccessRule rule) => new()
    {
        { "principal", rule.Principal },
        { "permission", RuleOptions.KebabCaseName(rule.Permission) },
        { "operation", RuleOptions.KebabCaseName(rule.Operation) },
        { "resource", RuleOptions.KebabCaseName(rule.Resource) },
        { "name", rule.Name },
        { "pattern", RuleOptions.KebabCaseName(rule.Pattern) },
        { "host", rule.Host },
    };
}
