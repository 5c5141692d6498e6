using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>quota set</c>, <c>list</c> and <c>delete</c>.</summary>
internal static class QuotaCommands
{
    /// <summary>Creates the command group.</summary>
    public static CliCommand Create() => new("quota", "Manage quotas for users, client ids and IP addresses.") { Set(), List(), Delete() };

    private static Argument<string[]> WordsArgument(string limits) => new("words")
    {
        HelpName = "WORD",
        Description = $"user=NAME, client-id=NAME, both, or ip=ADDRESS; * is the default for each one without a quota. Then {limits}: "
            + string.Join(", ", QuotaKeys.All) + ".",
        Arity = ArgumentArity.OneOrMore,
    };

    private static CliCommand Set()
    {
        Argument<string[]> words = WordsArgument("KEY=VALUE for some of");
        return new CliCommand("set", "Set limits. Each node enforces them separately.")
        {
            Arguments = { words },
            Examples =
            [
                ("quota set user=shop producer_byte_rate=1MiB", "bytes a second"),
                ("quota set 'client-id=*' consumer_byte_rate=10MiB", "for each client id without a quota of its own"),
                ("quota set ip=10.0.0.7 connection_creation_rate=20", "new connections a second"),
            ],
            Run = async (context, ct) =>
            {
                var parsed = QuotaArguments.Parse(context.Arguments.GetRequiredValue(words));
                var quota = new QuotaDescription(parsed.Entity, parsed.Values());
                await using LogBrokerClient client = context.CreateClient();
                await client.Access.AlterQuotasAsync(quota.Entity, quota.Values, [], ct);
                UserNames.WarnIfUnmatchable(context, quota.Entity.User);
                context.ReportResult(new OutputRecord { { "quotas", RecordsOf(quota) } }, "set " + Describe(quota));
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand List() => new("list", "List quotas.")
    {
        Examples = [("quota list", "a line for each limit")],
        Run = async (context, ct) =>
        {
            await using LogBrokerClient client = context.CreateClient();
            context.List("quotas", [.. (await client.Access.ListQuotasAsync(ct)).SelectMany(RecordsOf)], "no quotas");
            return ExitCode.Ok;
        },
    };

    private static CliCommand Delete()
    {
        Argument<string[]> words = WordsArgument("the keys to remove; default all");
        return new CliCommand("delete", "Remove limits.")
        {
            Arguments = { words },
            Examples = [("quota delete user=shop", "all of them"), ("quota delete user=shop producer_byte_rate", "one")],
            Run = async (context, ct) =>
            {
                var parsed = QuotaArguments.Parse(context.Arguments.GetRequiredValue(words));
                await using LogBrokerClient client = context.CreateClient();
                Dictionary<string, double> values = (await client.Access.ListQuotasAsync(ct))
                    .Where(q => q.Entity == parsed.Entity)
                    .SelectMany(q => q.Values)
                    .Where(limit => parsed.Limits.Count == 0 || parsed.Limits.ContainsKey(limit.Key))
                    .ToDictionary();
                if (values.Count == 0)
                {
                    throw new CliException(ExitCode.NotFound, $"{parsed.Entity} has no such quota", "see: logbroker quota list");
                }

                await client.Access.AlterQuotasAsync(parsed.Entity, [], values.Keys, ct);
                var quota = new QuotaDescription(parsed.Entity, values);
                context.ReportResult(new OutputRecord { { "quotas", RecordsOf(quota) } }, "removed " + Describe(quota));
                return ExitCode.Ok;
            },
        };
    }

    private static string Describe(QuotaDescription quota) =>
        $"{string.Join(", ", quota.Values.Select(v => $"{v.Key} {QuotaText.Shown(v.Key, v.Value)}"))} for {quota.Entity}";

    private static OutputRecord[] RecordsOf(QuotaDescription quota) =>
    [
        .. quota.Values.OrderBy(limit => limit.Key, StringComparer.Ordinal).Select(limit => new OutputRecord
        {
            { "user", Shown(quota.Entity.User) },
            { "clientId", Shown(quota.Entity.ClientId) },
            { "ip", Shown(quota.Entity.Ip) },
            { "key", limit.Key },
            { "value", limit.Value, QuotaText.Shown(limit.Key, limit.Value) },
        }),
    ];

    public static string? Shown(string? name) => name == QuotaEntity.Default ? QuotaArguments.Default : name;
}
