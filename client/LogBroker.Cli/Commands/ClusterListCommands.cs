using System.CommandLine;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster nodes</c> and <c>cluster partitions</c>.</summary>
internal static class ClusterListCommands
{
    public static CliCommand Nodes() => new("nodes", "List the nodes with their state, and their leader and replica counts.")
    {
        Examples =
        [
            ("cluster nodes", "all nodes, including those that are down"),
            ("cluster nodes -o json | jq '.nodes[] | select(.state != \"online\")'", "those that need attention"),
        ],
        Details = "States: online; partial (responds, but another node cannot reach it); unreachable (this client cannot reach it, but\n"
            + "another node can); silent (no node can reach it); joining (responds, but is not registered yet);\n"
            + "admitted (added, but never started).",
        Run = async (context, ct) =>
        {
            SurveyView view = await ClusterQuery.RunAsync(context, topic: null, ct);
            context.Output.List("nodes", view.Nodes.Select(ClusterRecords.Node));
            return ExitCode.Ok;
        },
    };

    public static CliCommand Partitions()
    {
        Option<bool> underReplicated =
            Options.Switch("--under-replicated", "-u", "Only those with a replica that is known not to be in sync.");
        Option<bool> leaderless = Options.Switch("--leaderless", "-l", "Only those without a leader.");
        Option<string?> topic = Options.Text("--topic", "-t", "TOPIC", "Only those of this topic.");
        return new CliCommand("partitions", "List the partitions: leader, replicas and replication lag.")
        {
            Options = { underReplicated, leaderless, topic },
            Examples =
            [
                ("cluster partitions", "all partitions, including internal ones"),
                ("cluster partitions --leaderless --under-replicated", "those that need attention"),
                ("cluster partitions -t orders -o json", "with the progress of each replica"),
            ],
            Details = "With both filters, partitions that match either are listed.\n"
                + "A '?' means that the leader did not respond; only the leader knows the progress of the replicas.",
            Run = async (context, ct) =>
            {
                string? name = context.Arguments.GetValue(topic);
                SurveyView view = await ClusterQuery.RunAsync(context, name, ct);
                if (view.ClusterId.Length == 0)
                {
                    throw new Client.ServerUnreachableException("no node that responds has joined its cluster yet; try again");
                }

                if (name is not null && view.Partitions.Count == 0)
                {
                    throw new CliException(ExitCode.NotFound, $"topic {ShownValue.Of(name)} does not exist", "see: logbroker topic list");
                }

                bool onlyLagging = context.Arguments.GetValue(underReplicated);
                bool onlyLeaderless = context.Arguments.GetValue(leaderless);
                PartitionView[] shown =
                [
                    .. view.Partitions.Where(p => (!onlyLagging && !onlyLeaderless)
                        || (onlyLagging && p.IsUnderReplicated) || (onlyLeaderless && p.IsLeaderless)),
                ];
                context.Output.List("partitions", shown.Select(ClusterRecords.Partition));
                if (shown.Length == 0 && context.Format == OutputFormat.Table)
                {
                    context.Info("no such partitions");
                }

                NodeView[] missing = [.. view.Nodes.Where(n => n.Status is null)];
                if (missing.Length > 0)
                {
                    context.Info("no response from " + string.Join(", ", missing.Select(DescribeUnresponsive)));
                }

                return ExitCode.Ok;
            },
        };
    }

    private static string DescribeUnresponsive(NodeView node) =>
        $"node {node.NodeId}" + (node.Failure is null ? "" : $" ({node.Description.Address}: {node.Failure})");
}
