using LogBroker.Mirror.Access;
using LogBroker.Mirror.Planning;
using LogBroker.Mirror.Rates;
using LogBroker.Mirror.Topics;
using LogBroker.Mirror.Verifying;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The <c>mirror</c> command group, and its two commands that change nothing: <c>plan</c> and <c>verify</c>.</summary>
internal static class MirrorCommands
{
    /// <summary>Creates the command group.</summary>
    public static CliCommand Create() => new("mirror", "Copy a Kafka or LogBroker cluster with its offsets, and switch over.")
    {
        Plan(new MirrorArguments()), MirrorRunCommand.Create(), Verify(new MirrorArguments()), MirrorPromoteCommand.Create(),
    };

    private static CliCommand Plan(MirrorArguments shared) => new("plan", "Show what 'mirror run' would copy, and what it would not.")
    {
        Arguments = { shared.Source },
        Options =
        {
            shared.Config, shared.Topics, shared.ExcludedTopics, shared.Groups, shared.Access, shared.Replicas, shared.Convert,
            shared.Registry, shared.RegistryAuthority, shared.NoSchemas,
        },
        Examples =
        [
            ("mirror plan kafka1:9092", "all topics and groups"),
            ("mirror plan kafka1:9093 --command-config source.properties --access", "a secured source, with ACLs"),
        ],
        Run = MirrorArguments.WithExitCodes(async (context, ct) =>
            Show(context, await shared.ConnectAsync(context, shared.Read(context), clusters => MirrorPlan.MakeAsync(clusters, ct), ct))),
    };

    private static CliCommand Verify(MirrorArguments shared) => new("verify", "Compare the source and the target, record by record.")
    {
        Arguments = { shared.Source },
        Options = { shared.Config, shared.Topics, shared.ExcludedTopics },
        Examples = [("mirror verify kafka1:9092", "all topics"), ("mirror verify kafka1:9092 --topics 'orders.*'", "some of them")],
        Details = "Producers and the mirror may keep running. Exit code 9 means a difference, and 8 a copy that is equal but behind.",
        Run = MirrorArguments.WithExitCodes(async (context, ct) => Show(
            context, await shared.ConnectAsync(context, shared.Read(context), clusters => VerifyAsync(context, new(clusters), ct), ct))),
    };

    private static async Task<VerifiedPartition[]> VerifyAsync(CommandContext context, MirrorVerification run, CancellationToken ct)
    {
        var remaining = new RecentRate(context.Host.Time);
        (double?, string) State() => run.Total == 0 ? (null, "listing offsets") : (
            (double)run.Compared / run.Total,
            $"{HumanSize.Count(run.Compared)} offsets compared{ProgressLine.TimeLeftText(remaining.TimeLeft(run.Total - run.Compared))}");
        using ProgressLine? progress = ProgressLine.Start(context, State);
        return await run.RunAsync(ct);
    }

    private static ExitCode Show(CommandContext context, MirrorPlan plan)
    {
        long lag = plan.Topics.Sum(t => t.Lag);
        IEnumerable<OutputRecord> notes = plan.Notes.OrderBy(n => !n.IsError).Select(n =>
            new OutputRecord { { "level", n.IsError ? "error" : "warning" }, { "subject", n.Subject }, { "text", n.Text } });
        context.Output.Single(new OutputRecord
        {
            { "offsetsToCopy", lag, HumanSize.Count(lag) },
            { "schemaVersionsToCopy", plan.SchemaVersions ?? 0, null, plan.SchemaVersions is not null },
            { "aclsToCopy", plan.Access?.Acls.Added.Count ?? 0, null, plan.Access is not null },
            { "quotasToCopy", plan.Access?.Quotas.Count ?? 0, null, plan.Access is not null },
            { "topics", plan.Topics.Select(t => RecordOf(t.Topic, t.Lag)).ToArray() },
            { "groups", plan.Groups.Select(g => new OutputRecord { { "group", g.Group }, { "partitions", g.Partitions } }).ToArray() },
            { "queues", plan.Queues.Select(q => new OutputRecord { { "queue", q.Name }, { "partitions", q.Starts.Count } }).ToArray() },
            { "aclsOnlyInTarget", plan.Access is null ? [] : RecordsOfTargetOnly(plan.Access.Acls) },
            { "notes", notes.ToArray() },
        });
        return plan.Notes.Any(n => n.IsError) ? ExitCode.Conflict : ExitCode.Ok;
    }

    private static OutputRecord[] RecordsOfTargetOnly(AclPlan acls)
    {
        HashSet<AccessRule> removed = [.. acls.Removed];
        return
        [
            .. acls.OnlyInTarget.Select(rule =>
                new OutputRecord { { "aclOnlyInTarget", rule.ToString() }, { "action", removed.Contains(rule) ? "remove" : "keep" } }),
        ];
    }

    private static OutputRecord RecordOf(SyncedTopic topic, long lag) => new()
    {
        { "topic", topic.Pair.Name },
        { "action", RuleOptions.KebabCaseName(topic.Action) },
        { "partitions", topic.Pair.Source.Partitions.Count },
        { "offsetsToCopy", lag, HumanSize.Count(lag) },
        { "settings", string.Join(' ', topic.Settings.Select(s => $"{s.Key}={s.Value}").Order(StringComparer.Ordinal)) },
    };

    private static ExitCode Show(CommandContext context, VerifiedPartition[] partitions)
    {
        context.Output.List("partitions", partitions.Select(p => new OutputRecord
        {
            { "topic", p.Partition.Topic },
            { "partition", p.Partition.Partition },
            { "result", p.Problem is not null ? "different" : p.Lag > 0 ? "behind" : "equal" },
            { "records", p.Records, HumanSize.Count(p.Records) },
            { "lag", p.Lag, HumanSize.Count(p.Lag) },
            { "differentOffset", p.Offset, null, false },
            { "detail", p.Problem ?? "" },
        }));
        context.Host.Stdout.Flush();
        if (partitions.Where(p => p.Problem is not null).ToArray() is [var first, .. var others])
        {
            string more = others.Length > 0 ? $" (and {HumanSize.Counted(others.Length, "other partition")})" : "";
            throw new CliException(ExitCode.Corruption, $"{first.Partition} differs: {first.Problem}{more}");
        }

        string equal = $"no difference in {HumanSize.Counted(partitions.Sum(p => p.Records), "record")} of "
            + HumanSize.Counted(partitions.Length, "partition");
        var lag = partitions.Sum(p => p.Lag);
        if (lag > 0)
        {
            throw new CliException(
                ExitCode.Partial, $"{equal}, but the copy is {HumanSize.Counted(lag, "offset")} behind", "let 'mirror run' catch up");
        }

        context.Info(equal);
        return ExitCode.Ok;
    }
}
