using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster scrub</c>: starts a scrub pass on every node, and follows the passes.</summary>
internal sealed class ScrubCommand(CommandContext context, string? topic, NodeScrub[] nodes)
{
    /// <summary>Limits each call, because <c>--timeout</c> limits the whole wait and may be hours.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan IntervalFirst = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(1);

    /// <summary>Interval of progress messages when there is no progress line, such as in a log.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);

    private string FollowHint => $"follow it with: logbroker cluster scrub{(topic is null ? "" : $" --topic {topic}")} --wait";

    private bool IsRunning => nodes.Any(node => node.State == NodeScrubState.Running);

    public static CliCommand Create()
    {
        Option<string?> topic = Options.Text("--topic", "-t", "TOPIC", "Only this topic. Default: all, internal ones included.");
        Option<bool> wait = MoveWait.Option("every node has finished");
        return new CliCommand("scrub", "Read all replicas now to find damage, and repair it from the other nodes.")
        {
            Options = { topic, wait },
            Examples =
            [
                ("cluster scrub --wait", "before you replace or remove a machine"),
                ("cluster scrub --topic orders", "starts a pass over one topic, and returns"),
            ],
            Details = "Clients keep working. A node that still runs such a pass continues it; any other starts a new one.\n"
                + "Exit codes: 0 no damage remains, or without --wait: started on every node; 9 damage remains;\n"
                + "8 a node is unreachable, has restarted or has failed; 6 that holds for all nodes; 7 --timeout has passed.",
            Run = (context, ct) => RunAsync(context, context.Arguments.GetValue(topic), context.Arguments.GetValue(wait), ct),
        };
    }

    private static async Task<ExitCode> RunAsync(CommandContext context, string? topic, bool waits, CancellationToken ct)
    {
        SurveyView view = await ClusterQuery.RunAsync(context, topic, ct);
        await using LogBrokerClient client = context.CreateClient(RequestTimeout);

        // A node that was admitted and never started has no data.
        NodeScrub[] nodes =
            [.. view.Nodes.Where(node => node.Presence != NodeContact.Admitted).Select(node => new NodeScrub(context, client, node))];
        var command = new ScrubCommand(context, topic, nodes);
        try
        {
            await command.StartAsync(ct);
            if (waits)
            {
                await command.WaitAsync(ct);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context.Info("the scrub continues on the nodes; " + command.FollowHint);
            throw;
        }

        return waits ? command.ReportResult() : command.ReportStart();
    }

    private static OutputRecord ToRecord(NodeScrub node)
    {
        ScrubProgress? pass = node.Progress;
        return new OutputRecord
        {
            { "nodeId", node.NodeId },
            { "state", node.State.ToString().ToLowerInvariant() },
            { "checkedReplicas", pass?.CheckedReplicas },
            { "checkedBytes", pass?.CheckedBytes, pass is null ? "" : HumanSize.Bytes(pass.CheckedBytes) },
            { "totalBytes", pass?.TotalBytes, pass is null ? "" : HumanSize.Bytes(pass.TotalBytes) },
            { "repairedReplicas", pass?.RepairedReplicas },
            { "damagedReplicas", pass?.DamagedReplicas },
            { "passId", pass?.PassId, null, false },
            { "problem", node.Problem, null, false },
            { "damage", (pass?.Damage ?? []).Select(damage => ClusterRecords.Damage(node.NodeId, damage)).ToArray() },
        };
    }

    /// <summary>Throws if the request itself is at fault, so that this is reported once and not for each node.</summary>
    private async Task StartAsync(CancellationToken ct)
    {
        await Task.WhenAll(nodes.Select(node => node.StartAsync(topic, ct)));
        if (nodes.Any(node => node.Progress is not null))
        {
            return;
        }

        foreach (LogBrokerException failure in nodes.Select(node => node.Failure).OfType<LogBrokerException>())
        {
            switch (failure.Reason)
            {
                case ErrorCode.UnknownTopicOrPartition:
                    throw new CliException(ExitCode.NotFound, $"topic {topic} does not exist", "see: logbroker topic list");
                case ErrorCode.NotAuthorized or ErrorCode.Unauthenticated:
                    throw failure;
            }
        }
    }

    /// <summary>Returns when no pass is running, or at <c>--timeout</c>.</summary>
    private async Task WaitAsync(CancellationToken ct)
    {
        TimeProvider time = context.Host.Time;
        long begin = time.GetTimestamp();
        long reportedAt = begin;
        TimeSpan interval = IntervalFirst;
        using ProgressLine? progress = ProgressLine.Start(context, DescribeProgress);
        while (IsRunning)
        {
            if (time.GetElapsedTime(begin) >= context.Timeout)
            {
                return;
            }

            if (progress is null && time.GetElapsedTime(reportedAt) >= ReportInterval)
            {
                reportedAt = time.GetTimestamp();
                context.Info(DescribeProgress().Text);
            }

            await Task.Delay(interval, time, ct);
            interval = interval * 1.25 < IntervalMax ? interval * 1.25 : IntervalMax;
            await Task.WhenAll(nodes.Where(node => node.State == NodeScrubState.Running).Select(node => node.PollAsync(ct)));
        }
    }

    private (double? Share, string Text) DescribeProgress()
    {
        long checkedBytes = Sum(pass => pass.CheckedBytes);
        long totalBytes = Sum(pass => pass.IsDone ? pass.CheckedBytes : Math.Max(pass.TotalBytes, pass.CheckedBytes));
        int done = nodes.Count(node => node.State == NodeScrubState.Done);
        return (
            (double)checkedBytes / Math.Max(1, totalBytes),
            $"{HumanSize.Bytes(checkedBytes)} of {HumanSize.Bytes(totalBytes)} checked, "
                + $"{done} of {HumanSize.Counted(nodes.Length, "node")} done");
    }

    private ExitCode ReportStart()
    {
        if (context.HasOutputFormat)
        {
            context.Output.List("nodes", nodes.Select(ToRecord));
        }

        int started = nodes.Count(node => node.Progress is not null);
        if (started > 0)
        {
            context.Info($"started a scrub on {started} of {HumanSize.Counted(nodes.Length, "node")}; {FollowHint}");
        }

        return ReportFailedNodes();
    }

    private ExitCode ReportResult()
    {
        context.Output.List("nodes", nodes.Select(ToRecord));
        context.Host.Stdout.Flush();
        long damaged = Sum(pass => pass.DamagedReplicas);
        context.Info(
            $"checked {HumanSize.Counted(Sum(pass => pass.CheckedReplicas), "replica")} ({HumanSize.Bytes(Sum(pass => pass.CheckedBytes))})"
            + $": {HumanSize.Count(Sum(pass => pass.RepairedReplicas))} repaired, {HumanSize.Count(damaged)} still damaged");
        ExitCode exit = ReportFailedNodes();
        if (IsRunning)
        {
            context.Error(
                $"not done after {HumanSize.Duration(context.Timeout!.Value)}: {DescribeProgress().Text}",
                "the scrub continues on the nodes; " + FollowHint);
            exit = ExitCode.Timeout;
        }

        if (damaged > 0)
        {
            ReportDamage();
            return ExitCode.Corruption;
        }

        return exit;
    }

    private ExitCode ReportFailedNodes()
    {
        NodeScrub[] failed = [.. nodes.Where(node => node.State is not (NodeScrubState.Running or NodeScrubState.Done))];
        foreach (NodeScrub node in failed)
        {
            context.Error($"node {node.NodeId} is not checked: {OutputText.EscapeControlChars(node.Problem)}", hint: null);
        }

        if (failed.Length == nodes.Length)
        {
            return ExitCode.Unavailable;
        }

        return failed.Length > 0 ? ExitCode.Partial : ExitCode.Ok;
    }

    private void ReportDamage()
    {
        foreach (ScrubProgress pass in nodes.Select(node => node.Progress).OfType<ScrubProgress>())
        {
            foreach (ScrubDamage damage in pass.Damage)
            {
                string state = damage.IsQuarantined ? "is damaged and quarantined" : "is damaged, and still serves";
                string line = $"{damage.Topic}/{damage.Partition} on node {pass.NodeId} {state}: {damage.Detail}";
                context.Error(OutputText.EscapeControlChars(line), hint: null);
            }

            int unlisted = pass.DamagedReplicas - pass.Damage.Count;
            if (unlisted > 0)
            {
                string more = HumanSize.Counted(unlisted, "more damaged replica");
                context.Error($"node {pass.NodeId} has {more}; see its log", hint: null);
            }
        }

        context.Info("hint: follow docs/operations/damaged-data.md before you remove a node or a disk");
    }

    private long Sum(Func<ScrubProgress, long> value) => nodes.Select(node => node.Progress).OfType<ScrubProgress>().Sum(value);
}
