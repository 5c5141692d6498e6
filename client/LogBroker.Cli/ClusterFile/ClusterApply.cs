using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster apply</c>: shows the plan that makes the cluster match a file, and carries it out.</summary>
internal sealed class ClusterApply
{
    private const string Help =
        """
        Without --prune it only adds and changes. With it, topics, queues, settings, ACLs, quotas and limits that the file lacks are
        removed if their names begin with the prefix; dead-letter topics stay, and so does a section that the file does not have.
        The whole plan is checked before its first step. If it is interrupted, run the command again.
        """;

    private const string RepeatHint = "run the command again to finish";

    private readonly Argument<string> _file =
        new("file") { HelpName = "FILE", Description = "A file as cluster export writes it; - is stdin." };

    private readonly Option<string[]> _prune =
        Options.Repeatable("--prune", null, "PREFIX", "Remove what the file lacks, if its name begins with this; '*' for everything.");

    private readonly Option<bool> _check =
        Options.Switch("--check", null, "Only compare: exit with 12 if the cluster differs. Needs no permission to change anything.");

    private readonly ChangeConfirmation _change = new();

    public static CliCommand Create()
    {
        var it = new ClusterApply();
        return new CliCommand("apply", "Make the cluster match a YAML file.")
        {
            Arguments = { it._file },
            Options = { it._prune, it._check, it._change.Yes, it._change.DryRun },
            Examples =
            [
                ("cluster apply cluster.yaml", "shows the plan and prompts"),
                ("cluster apply shop.yaml --prune shop. --yes", "also deletes what begins with shop. and is not in the file"),
                ("cluster apply cluster.yaml --check --prune '*'", "for a build server: does anything differ?"),
            ],
            Details = Help,
            Run = it.RunAsync,
        };
    }

    private static void Show(CommandContext context, ClusterPlan plan)
    {
        foreach (PlannedChange change in plan.Changes)
        {
            char sign = change.Action switch
            {
                ChangeAction.Create => '+',
                ChangeAction.Delete => '-',
                _ => '~',
            };
            string detail = change.Detail.Length > 0 ? $": {change.Detail}" : "";
            ChangeConfirmation.DiffLine(context, sign, OutputText.EscapeControlChars($"{change.Kind} {change.Name}{detail}"));
        }

        ChangeConfirmation.Show(context, new SettingsPlan(plan.Losses, plan.Warnings));
        foreach (string note in plan.Notes)
        {
            context.Info("note: " + OutputText.EscapeControlChars(note));
        }
    }

    private static void Report(CommandContext context, ClusterPlan plan, string message)
    {
        List<OutputRecord> changes = plan.Changes.ConvertAll(change => new OutputRecord
        {
            { "action", RuleOptions.KebabCaseName(change.Action) },
            { "kind", change.Kind },
            { "name", change.Name },
            { "detail", change.Detail },
        });
        if (context.HasOutputFormat)
        {
            context.Output.List("changes", changes);
        }

        context.Info(message);
    }

    private static async Task<ExitCode> CarryOutAsync(CommandContext context, ClusterPlan plan, CancellationToken ct)
    {
        int total = plan.Changes.Count;
        string Progress() => $"{HumanSize.Count(plan.ChangesMade)} of {HumanSize.Counted(total, "change")}";
        try
        {
            using ProgressLine? line = ProgressLine.Start(context, () => ((double)plan.ChangesMade / total, Progress()));
            foreach (PlanStage stage in Enum.GetValues<PlanStage>())
            {
                await plan.RunAsync(stage, ct);
            }
        }
        catch (LogBrokerException e) when (plan.ChangesMade > 0)
        {
            context.Error(ErrorText.Of(e, context), ErrorText.HintOf(e, context));
            context.Error($"stopped after {Progress()}", RepeatHint);
            return ExitCode.Partial;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context.Error($"interrupted after at least {Progress()}", RepeatHint);
            throw;
        }

        Report(context, plan, $"made {HumanSize.Counted(total, "change")}");
        return ExitCode.Ok;
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult given = context.Arguments;
        bool isCheck = given.GetValue(_check);
        if (isCheck)
        {
            Options.RejectIfGiven(given, [_change.Yes, _change.DryRun], "does not go with --check, which changes nothing");
        }

        var prune = PruneScope.Parse(given.GetRequiredValue(_prune));
        string path = given.GetRequiredValue(_file);
        var problems = new FileProblems(path == "-" ? "the input" : path);
        ClusterFile file = new ClusterFileReader(problems).Read(await SavedFile.ReadAsync(context, path, "", ct));
        problems.ThrowIfAny(context);

        await using LogBrokerClient client = context.CreateClient();
        await using var survey = new TopicSurvey(client, context.CreateQuickClient());
        var planner = new ClusterPlanner(client, survey, prune, problems);
        ClusterPlan plan = await planner.PlanAsync(file, validates: !isCheck, ct);
        if (!isCheck)
        {
            problems.ThrowIfAny(context);
        }

        Show(context, plan);
        int differences = plan.Changes.Count + problems.Count;
        if (differences == 0)
        {
            Report(context, plan, "nothing to change");
            return ExitCode.Ok;
        }

        if (isCheck)
        {
            problems.Write(context);
            Report(context, plan, $"the cluster has {HumanSize.Counted(differences, "difference")} from the file");
            return ExitCode.Drift;
        }

        if (given.GetValue(_change.DryRun))
        {
            Report(context, plan, "nothing was changed (dry run)");
            return ExitCode.Ok;
        }

        string deletes = plan.Losses.Count > 0 ? ", and delete that data permanently" : "";
        await context.ConfirmAsync(given.GetValue(_change.Yes), $"make {HumanSize.Counted(differences, "change")}{deletes}?", ct);
        return await CarryOutAsync(context, plan, ct);
    }
}
