using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The <c>cluster</c> command group, with <c>status</c> and <c>health</c>.</summary>
internal static class ClusterCommands
{
    public static CliCommand Create() => new("cluster", "Inspect the cluster, add and remove nodes, move leaders and replicas.")
    {
        Status(),
        Health(),
        SafeToStopCommand.Create(),
        ClusterListCommands.Nodes(),
        ClusterListCommands.Partitions(),
        ClusterConfigCommands.Create(),
        ClusterExport.Create(),
        ClusterApply.Create(),
        ClusterLeaderCommands.TransferLeader(),
        ClusterLeaderCommands.Drain(),
        ClusterLeaderCommands.Undrain(),
        ClusterNodeCommands.Add(),
        ClusterNodeCommands.Replace(),
        ClusterNodeCommands.Remove(),
        ReassignCommand.Create(),
        ClusterMoveCommands.Moves(),
        ClusterMoveCommands.Cancel(),
        ClusterMoveCommands.Throttle(),
        ScrubCommand.Create(),
        RecoverPartitionCommand.Create(),
        RestoreCommand.Create(),
    };

    private static CliCommand Status()
    {
        var watch = new ClusterWatch();
        return new CliCommand("status", "Show the health of the cluster in one sentence, followed by details.")
        {
            Options = { watch.Watch, watch.WaitHealthy },
            Examples =
            [
                ("cluster status", "health, and a command to investigate each problem"),
                ("cluster status --watch", "prints again on every change"),
                ("cluster status -o json | jq .healthy", "for scripts"),
            ],
            Details = "Queries every known node. The state of each partition is taken from its leader.\n"
                + "Exits with 0 even if the cluster is unhealthy; in scripts, use logbroker cluster health.",
            Run = (context, ct) => watch.RunAsync(
                context,
                (view, health, at) =>
                {
                    if (at is not null && context.Format == OutputFormat.Table)
                    {
                        context.Host.Stdout.Write(System.Text.Encoding.UTF8.GetBytes($"\n{at}\n"));
                    }

                    context.Output.Single(ClusterRecords.Status(view, health));
                    return ExitCode.Ok;
                },
                ct),
        };
    }

    private static CliCommand Health()
    {
        var watch = new ClusterWatch();
        return new CliCommand("health", "Report in one line and in the exit code whether the cluster is healthy.")
        {
            Options = { watch.Watch, watch.WaitHealthy },
            Examples =
            [
                ("cluster health", "exit code 0 if healthy"),
                ("cluster health --wait-healthy --timeout 2m", "between the steps of a rolling restart"),
                ("cluster health --watch", "a line whenever it changes"),
            ],
            Details = "Exit codes: 0 healthy; 10 everything works, but would not after the next failure (a node is down, a partition is\n"
                + "under-replicated, a disk is nearly full, a damaged replica still serves); 11 something does not work (no leader,\n"
                + "no controller, a quarantined partition, a full disk); 6 no node responds; 7 --wait-healthy timed out.\n"
                + "A setting that differs between nodes gives 10. --wait-healthy only reports it, so that a rolling restart can change it."
                + "\nThe same holds for a queue whose overdue job holds up retention.",
            Run = (context, ct) => watch.RunAsync(
                context,
                (view, health, at) =>
                {
                    WriteHealth(context, view, health, at);
                    return health.Exit;
                },
                ct),
        };
    }

    private static void WriteHealth(CommandContext context, SurveyView view, ClusterHealth health, string? at)
    {
        if (context.HasOutputFormat)
        {
            context.Output.Single(ClusterRecords.Health(view, health));
            return;
        }

        string word = health.Worst switch
        {
            Severity.Critical => "CRITICAL: ",
            Severity.Warning => "WARNING: ",
            _ => "",
        };

        // The summary of a problem ends with a command to copy, so nothing follows it.
        string scrub = health.IsHealthy && view.ScrubCycleAge is { } age ? $"; scrub cycle age {HumanSize.Duration(age)}" : "";
        string line = $"{(at is null ? "" : at + " ")}{word}{OutputText.EscapeControlChars(health.Summary)}{scrub}\n"
            + string.Concat(
                ClusterRecords.OpenPorts(view).Select(p => $"open on node {p.NodeId}: {OutputText.EscapeControlChars(p.Sentence)}\n"));
        context.Host.Stdout.Write(System.Text.Encoding.UTF8.GetBytes(line));
    }
}
