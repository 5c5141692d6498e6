using System.CommandLine;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster safe-to-stop</c>: checks with <see cref="StopRisk"/> that each partition has a majority if a node stops.</summary>
internal static class SafeToStopCommand
{
    private const int ShownMax = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        Argument<string> node = NodeIdArguments.Argument();
        Option<bool> wait = Options.Switch("--wait", null, "Wait until it is safe, at most --timeout (default 60s).");
        return new CliCommand("safe-to-stop", "Check that every partition keeps its majority if a node stops.")
        {
            Arguments = { node },
            Options = { wait },
            Examples =
            [
                ("cluster safe-to-stop 2", "exit code 0 when node 2 may stop now"),
                ("cluster safe-to-stop 2 --wait --timeout 30m", "before each stop of a rolling restart"),
            ],
            Details = "Exit codes: 0 safe; 10 not safe; 7 --wait timed out; 6 no node responds.\n"
                + "A partition with one or two replicas can never spare one, so it only causes a warning.\n"
                + "The check reserves nothing: stop one node at a time.",
            Run = (context, ct) =>
                RunAsync(context, NodeIdArguments.Parse(context.Arguments.GetRequiredValue(node)), context.Arguments.GetValue(wait), ct),
        };
    }

    private static async Task<ExitCode> RunAsync(CommandContext context, int node, bool waits, CancellationToken ct)
    {
        TimeProvider time = context.Host.Time;
        long begin = time.GetTimestamp();
        Verdict verdict = await CheckAsync(context, node, ct);
        using (ProgressLine.Start(context, () => (null, $"waiting: {HumanSize.Counted(verdict.Risks.Length, "partition")} at risk")))
        {
            while (waits && !verdict.IsSafe && time.GetElapsedTime(begin) < (context.Timeout ?? ClusterWatch.DefaultTimeout))
            {
                await Task.Delay(Interval, time, ct);
                verdict = await CheckAsync(context, node, ct);
            }
        }

        Show(context, node, verdict);
        return verdict.IsSafe ? ExitCode.Ok : waits ? ExitCode.Timeout : ExitCode.CheckWarning;
    }

    private static async Task<Verdict> CheckAsync(CommandContext context, int node, CancellationToken ct)
    {
        SurveyView view = await ClusterQuery.RunAsync(context, topic: null, ct);
        if (view.Nodes.All(known => known.NodeId != node))
        {
            throw new CliException(ExitCode.NotFound, $"there is no node {node}", "list the nodes with: logbroker cluster nodes");
        }

        // If no controller is known, the responding nodes may be isolated or just started, so their view of the others is unreliable.
        if (view.ControllerNodeId == 0 && view.Nodes.Any(known => known.NodeId == node && known.Status is null))
        {
            throw new CliException(
                ExitCode.Unavailable, $"neither node {node} nor a controller responds", $"add the address of node {node} to --servers");
        }

        var targets = (await ListMovesAsync(context, view, ct)).Where(move => !move.HasEnded)
            .ToLookup(move => (move.Topic, move.Partition), move => move.ToNodeIds);

        // A node that does not respond to this client counts as down once one peer cannot reach it: other peers may notice later.
        HashSet<int> running = [.. view.Nodes
            // An "unreachable" node does not respond to this client, but its peers can still reach it.
            .Where(n => n.Status is not null || n is { Presence: NodeContact.Unreachable, UnreachableFrom.Count: 0 })
                .Select(n => n.NodeId)];
        var risks =
            from partition in view.Partitions
            let inSync = partition.Progress.Count == 0 ? null : partition.Progress.Where(p => p.IsInSync).Select(p => p.NodeId).ToArray()
            let target = targets[(partition.Topic, partition.Partition)].FirstOrDefault([])
            let reason = new StopRisk(partition.ReplicaNodeIds, inSync, target).Of(node, running)
            where reason is not null
            select (partition.Name, reason);
        return new Verdict(
            [.. risks], view.Partitions.Count(p => p.ReplicaNodeIds.Count < StopRisk.ReplicasMin && p.ReplicaNodeIds.Contains(node)));
    }

    private static async Task<IReadOnlyList<PartitionMove>> ListMovesAsync(CommandContext context, SurveyView view, CancellationToken ct)
    {
        await using LogBrokerClient client = context.CreateClient();
        return view.ControllerNodeId == 0 || view.Nodes.Count == 1 ? [] : (await client.Cluster.ListMovesAsync(ct)).Moves;
    }

    private static void Show(CommandContext context, int node, Verdict verdict)
    {
        if (verdict.Unprotected > 0)
        {
            context.Info($"warning: {HumanSize.Counted(verdict.Unprotected, "partition")} with fewer than {StopRisk.ReplicasMin} replicas "
                + $"will be unavailable while node {node} is down");
        }

        if (context.HasOutputFormat)
        {
            OutputRecord[] risks =
                [.. verdict.Risks.Select(r => new OutputRecord { { "partition", r.Partition }, { "reason", r.Reason } })];
            context.Output.Single(new OutputRecord
            {
                { "nodeId", node }, { "safe", verdict.IsSafe }, { "unprotectedPartitions", verdict.Unprotected }, { "atRisk", risks },
            });
            return;
        }

        string text = $"node {node} is {(verdict.IsSafe ? "" : "not ")}safe to stop\n"
            + string.Concat(
                verdict.Risks.Take(ShownMax).Select(risk => $"  {OutputText.EscapeControlChars(risk.Partition)} {risk.Reason}\n"))
            + (verdict.Risks.Length > ShownMax ? $"  and {verdict.Risks.Length - ShownMax} more; -o json lists all\n" : "");
        context.Host.Stdout.Write(Encoding.UTF8.GetBytes(text));
    }

    private sealed record Verdict((string Partition, string Reason)[] Risks, int Unprotected)
    {
        public bool IsSafe => Risks.Length == 0;
    }
}
