using System.CommandLine;
using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster transfer-leader</c>, <c>drain</c> and <c>undrain</c>. They move leadership, but copy no records.</summary>
internal static class ClusterLeaderCommands
{
    public static CliCommand TransferLeader()
    {
        var partition = new Argument<string>("partition")
        {
            HelpName = "TOPIC/PARTITION",
            Description = "The partition, such as orders/0.",
        };
        Option<long?> to = Options.Number("--to", null, "N", "The new leader; default: the preferred leader.", 1, int.MaxValue);
        return new CliCommand("transfer-leader", "Transfer the leadership of a partition to another of its replicas.")
        {
            Arguments = { partition },
            Options = { to },
            Examples =
            [
                ("cluster transfer-leader orders/0 --to 2", "node 2 leads it when this returns"),
                ("cluster transfer-leader orders/0", "back to the preferred leader"),
            ],
            Details = "No records are lost, and clients switch to the new leader. The preferred leader is the first replica.",
            Run = async (context, ct) =>
            {
                (string topic, int number) = ParsePartition(context.Arguments.GetRequiredValue(partition));
                await using LogBrokerClient client = context.CreateClient();
                int leader = await client.Cluster.TransferLeaderAsync(
                    topic, number, (int)(context.Arguments.GetValue(to) ?? 0), ct);
                context.ReportResult(
                    new OutputRecord { { "topic", topic }, { "partition", number }, { "leaderNodeId", leader } },
                    $"node {leader} leads {topic}/{number}");
                return ExitCode.Ok;
            },
        };
    }

    public static CliCommand Drain()
    {
        Argument<string> node = NodeIdArguments.Argument();
        Option<bool> wait = Options.Switch("--wait", null, "Wait until it leads no partitions, up to --timeout (default 60s).");
        return new CliCommand("drain", "Move all partition leaders off a node, for example before maintenance.")
        {
            Arguments = { node },
            Options = { wait },
            Examples =
            [
                ("cluster drain 2 --wait", "returns once node 2 leads no partitions"),
                ("cluster undrain 2", "it may lead again"),
            ],
            Details = "The node remains a follower and a voter. It stays drained across restarts until it is undrained.\n"
                + "A partition with one replica keeps its leader, and --wait does not wait for it.",
            Run = async (context, ct) =>
            {
                int id = NodeIdArguments.Parse(context.Arguments.GetRequiredValue(node));
                await using LogBrokerClient client = context.CreateClient();
                await client.Cluster.SetDrainingAsync(id, isDraining: true, ct);

                // After the change, because a drain must not wait for nodes that are down.
                await using LogBrokerClient quick = context.CreateQuickClient();
                ChangeConfirmation.Warn(context, (await DrainPlan.OfAsync(new PlanLookups(quick, ct), id)).Warnings);
                int? leads = null;
                string message = $"node {id} is draining; see: logbroker cluster nodes";
                if (context.Arguments.GetValue(wait))
                {
                    (SurveyView drained, _) = await ClusterWatch.UntilAsync(
                        context, $"has leaders on node {id}",
                        (view, _) => MovableLeaders(view, id).Count == 0, (view, _) => DescribeRemaining(view, id), ct);
                    string[] stuck = [.. drained.Partitions.Where(p => p.LeaderNodeId == id).Select(p => p.Name)];
                    leads = stuck.Length;
                    message = $"node {id} leads nothing"
                        + (stuck.Length == 0 ? "" : $" that another node could: it is the only replica of {ClusterHealth.Names(stuck)}");
                }

                context.ReportResult(new OutputRecord { { "nodeId", id }, { "draining", true }, { "leads", leads } }, message);
                return ExitCode.Ok;
            },
        };
    }

    public static CliCommand Undrain()
    {
        Argument<string> node = NodeIdArguments.Argument();
        return new CliCommand("undrain", "Let a drained node lead again.")
        {
            Arguments = { node },
            Examples = [("cluster undrain 2", "leadership moves back to it gradually")],
            Run = async (context, ct) =>
            {
                int id = NodeIdArguments.Parse(context.Arguments.GetRequiredValue(node));
                await using LogBrokerClient client = context.CreateClient();
                await client.Cluster.SetDrainingAsync(id, isDraining: false, ct);
                context.ReportResult(new OutputRecord { { "nodeId", id }, { "draining", false } }, $"node {id} may lead again");
                return ExitCode.Ok;
            },
        };
    }

    /// <summary>Splits <c>orders/0</c>.</summary>
    /// <exception cref="CliException">The text is not TOPIC/PARTITION.</exception>
    internal static (string Topic, int Partition) ParsePartition(string text)
    {
        int slash = text.LastIndexOf('/');
        return slash > 0 && int.TryParse(text.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            ? (text[..slash], partition)
            : throw CliException.Usage($"'{text}' is not TOPIC/PARTITION", "for example orders/0");
    }

    /// <summary>Returns the partitions that a node leads and that have another replica to take over.</summary>
    internal static IReadOnlyList<PartitionView> MovableLeaders(SurveyView view, int node) =>
        [.. view.Partitions.Where(p => p.LeaderNodeId == node && p.ReplicaNodeIds.Count > 1)];

    private static string DescribeRemaining(SurveyView view, int node)
    {
        string[] led = [.. MovableLeaders(view, node).Select(p => p.Name)];
        return $"node {node} still leads {HumanSize.Counted(led.Length, "partition")}: {ClusterHealth.Names(led)}";
    }
}
