using System.CommandLine;
using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;
using static LogBroker.Inspection.PrefixUse;

namespace LogBroker.Cli;

/// <summary><c>limit set</c>, <c>list</c> and <c>delete</c>.</summary>
internal static class LimitCommands
{
    public static CliCommand Create() =>
        new("limit", "Limit the partitions, bytes and settings of the topics with a prefix.") { Set(), List(), Delete() };

    private static Argument<string> PrefixArgument() =>
        new("prefix") { HelpName = "PREFIX", Description = "The beginning of the topics' names, or * for all topics." };

    private static CliCommand Set()
    {
        Argument<string> prefix = PrefixArgument();
        var pairs = new Argument<string[]>("limits")
        {
            HelpName = "KEY=VALUE",
            Description = $"Some of {Partitions}=N, {Bytes}=SIZE, {MinReplicas}=N and {AllowMemory}=false. The others stay as they are.",
            Arity = ArgumentArity.OneOrMore,
        };
        return new CliCommand("set", "Set limits for a prefix. Existing topics and records stay.")
        {
            Arguments = { prefix, pairs },
            Examples =
            [
                ("limit set shop. partitions=200 bytes=500GiB", "for all topics that begin with shop. together"),
                ("limit set '*' min-replicas=3 allow-memory=false", "for every topic"),
            ],
            Details = "Producers are refused while the prefix stores more than its bytes. Each partition counts once.\n"
                + "After the first set, no node can be downgraded to 0.6.0.",
            Run = async (context, ct) =>
            {
                string name = context.Arguments.GetRequiredValue(prefix);
                var values = KeyValuePairs.Parse(context.Arguments.GetRequiredValue(pairs), "limit set", "bytes=500GiB");
                PrefixLimits WithValues(PrefixLimits limits) => values.Aggregate(limits, (all, pair) => With(all, pair.Key, pair.Value));
                _ = WithValues(new PrefixLimits(name)); // reports a typing error without a broker
                await using LogBrokerClient client = context.CreateClient();
                PrefixLimits wanted = WithValues((await FindAsync(client, name, ct))?.Limits ?? new PrefixLimits(name));
                await client.Cluster.SetLimitsAsync(wanted, validateOnly: false, ct);
                await ReportAsync(context, client, wanted, ct);
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand List() => new("list", "Show each prefix's use beside its limits.")
    {
        Examples = [("limit list", "a line for each prefix")],
        Run = async (context, ct) =>
        {
            await using LogBrokerClient client = context.CreateClient();
            context.List("limits", [.. (await client.Cluster.ListLimitsAsync(ct)).Select(ToRecord)], "no limits");
            return ExitCode.Ok;
        },
    };

    private static CliCommand Delete()
    {
        Argument<string> prefix = PrefixArgument();
        var keys = new Argument<string[]>("keys")
        {
            HelpName = "KEY",
            Description = $"Some of {string.Join(", ", Keys)}; default all.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        return new CliCommand("delete", "Remove limits of a prefix.")
        {
            Arguments = { prefix, keys },
            Examples = [("limit delete shop.", "all of them"), ("limit delete shop. bytes", "one")],
            Run = async (context, ct) =>
            {
                string name = context.Arguments.GetRequiredValue(prefix);
                string[] removed = context.Arguments.GetValue(keys) is [_, ..] named ? named : Keys;
                await using LogBrokerClient client = context.CreateClient();
                PrefixLimits before = (await FindAsync(client, name, ct))?.Limits ?? new PrefixLimits(name);
                PrefixLimits after = removed.Aggregate(before, (limits, key) => With(limits, key, null));
                if (after == before)
                {
                    throw new CliException(
                        ExitCode.NotFound, $"prefix {ShownValue.Of(name)} has no such limit", "see: logbroker limit list");
                }

                await client.Cluster.SetLimitsAsync(after, validateOnly: false, ct);
                await ReportAsync(context, client, after, ct);
                return ExitCode.Ok;
            },
        };
    }

    /// <summary>Sets one limit, or removes it if the value is null.</summary>
    public static PrefixLimits With(PrefixLimits limits, string key, string? value) => key switch
    {
        Partitions => limits with { PartitionsMax = value is null ? null : ParseCount(key, value) },
        Bytes => limits with { BytesMax = value is null ? null : ParseSize(value) },
        MinReplicas => limits with { ReplicasMin = value is null ? null : ParseCount(key, value) },
        AllowMemory => limits with { AllowsMemoryDurability = value is null || ParseSwitch(value) },
        _ => throw CliException.Usage($"{ShownValue.Of(key)} is not a limit", $"the limits are {string.Join(", ", Keys)}"),
    };

    /// <summary>The limits that are set, as <see cref="With"/> takes them.</summary>
    public static Dictionary<string, string> ValuesOf(PrefixLimits limits)
    {
        (string Key, string? Value)[] values =
        [
            (Partitions, limits.PartitionsMax?.ToString(CultureInfo.InvariantCulture)),
            (Bytes, limits.BytesMax is { } bytes ? HumanUnits.OfBytes(bytes) : null),
            (MinReplicas, limits.ReplicasMin?.ToString(CultureInfo.InvariantCulture)),
            (AllowMemory, limits.AllowsMemoryDurability ? null : "false"),
        ];
        return values.Where(each => each.Value is not null).ToDictionary(each => each.Key, each => each.Value!);
    }

    private static int ParseCount(string key, string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            ? count
            : throw Invalid(key, value, $"a whole number from 0 to {int.MaxValue}");

    private static long ParseSize(string value) =>
        HumanUnits.TryParseBytes(value, out long bytes) && bytes >= 0 ? bytes : throw Invalid(Bytes, value, "a size such as 500GiB");

    private static bool ParseSwitch(string value) =>
        bool.TryParse(value, out bool isOn) ? isOn : throw Invalid(AllowMemory, value, "true or false");

    private static CliException Invalid(string key, string value, string expected) => CliException.Usage(
        $"{key}: {ShownValue.Of(value)} is not {expected}", $"for no limit, use: logbroker limit delete PREFIX {key}");

    private static async Task<PrefixUsageDescription?> FindAsync(LogBrokerClient client, string prefix, CancellationToken ct) =>
        (await client.Cluster.ListLimitsAsync(ct)).FirstOrDefault(usage => usage.Limits.Prefix == prefix);

    private static async Task ReportAsync(CommandContext context, LogBrokerClient client, PrefixLimits limits, CancellationToken ct)
    {
        PrefixUsageDescription? usage = await FindAsync(client, limits.Prefix, ct);
        OutputRecord[] records = usage is null ? [] : [ToRecord(usage)];
        string message = limits.IsEmpty ? $"prefix {limits.Prefix} has no limits now" : $"limits are now: {limits}";
        context.ReportResult(new OutputRecord { { "limits", records } }, message);
        if (usage is not null && WarningOf(usage) is { } warning)
        {
            context.Info($"warning: {warning}; see: logbroker limit list");
        }
    }

    private static OutputRecord ToRecord(PrefixUsageDescription usage) => new()
    {
        { "prefix", usage.Limits.Prefix },
        { "topics", usage.Topics },
        { "partitions", usage.Partitions },
        { "maxPartitions", usage.Limits.PartitionsMax },
        { "bytes", usage.Bytes, HumanSize.Bytes(usage.Bytes) },
        { "maxBytes", usage.Limits.BytesMax, usage.Limits.BytesMax is { } bytes ? HumanSize.Bytes(bytes) : null },
        { "minReplicas", usage.Limits.ReplicasMin },
        { "allowMemory", usage.Limits.AllowsMemoryDurability },
        { "fewestReplicas", usage.FewestReplicas, null, false },
        { "memoryTopics", usage.MemoryTopics, null, false },
        { "exceeded", Exceeded(usage) },
    };
}
