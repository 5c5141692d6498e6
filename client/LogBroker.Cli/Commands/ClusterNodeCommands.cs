using System.CommandLine;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster add-node</c>, <c>cluster replace-node</c> and <c>cluster remove-node</c>.</summary>
internal static class ClusterNodeCommands
{
    public static CliCommand Add()
    {
        Argument<string> node = NodeIdArguments.Argument("ID", "The id of the new node.");
        var address = new Argument<string>("address")
        {
            HelpName = "HOST:PORT",
            Description = "Its peer address: where the other nodes will reach it.",
        };
        return new CliCommand("add-node", "Admit a new node, and print the command that starts it.")
        {
            Arguments = { node, address },
            Examples =
            [
                ("cluster add-node 4 10.0.0.4:7071", "then start node 4 with the command that is printed"),
                ("cluster reassign --apply --wait", "gives it its share of the partitions"),
            ],
            Details = "The node starts with an empty data directory, and existing partitions do not move to it automatically.\n"
                + "But when a cluster gets its third node, every partition with one replica gets three.\n"
                + "Add the node's own settings to the printed command: --data-dir, client addresses and rack.",
            Run = async (context, ct) =>
            {
                int id = NodeIdArguments.Parse(context.Arguments.GetRequiredValue(node));
                string peer = context.Arguments.GetRequiredValue(address);
                await using LogBrokerClient client = context.CreateClient();
                await client.Cluster.AddNodeAsync(id, peer, ct);
                string start = await NodeStartCommandLine.OfAsync(context, client, id, peer, ct);
                context.ReportResult(
                    new OutputRecord { { "nodeId", id }, { "peerAddress", peer }, { "command", start } },
                    $"node {id} is admitted; start it with an empty --data-dir and its own addresses for clients:");
                if (!context.HasOutputFormat)
                {
                    context.Host.Stdout.Write(Encoding.UTF8.GetBytes(start + "\n"));
                }

                return ExitCode.Ok;
            },
        };
    }

    public static CliCommand Replace()
    {
        Argument<string> old = NodeIdArguments.Argument("OLD", "The node to remove; it may be down.", "old");
        Argument<string> replacement = NodeIdArguments.Argument("NEW", "The node that takes over its replicas; add it first.", "new");
        var removal = new Removal();
        return new CliCommand("replace-node", "Move all replicas of a node to another node, then remove the old node.")
        {
            Arguments = { old, replacement },
            Options = { removal.Wait, removal.Change.Yes, removal.Change.DryRun },
            Examples =
            [
                ("cluster replace-node 3 7", "shows what will be copied, and asks for confirmation"),
                ("cluster replace-node 3 7 --wait -y", "node 3 is removed when this returns"),
            ],
            Details = "The new node copies from the leaders, so the old one need not run. A removed node never rejoins automatically.\n"
                + "If two nodes remain, partitions that have grown from one replica to three return to one.",
            Run = (context, ct) =>
            {
                int id = NodeIdArguments.Parse(context.Arguments.GetRequiredValue(old));
                int next = NodeIdArguments.Parse(context.Arguments.GetRequiredValue(replacement));
                return removal.RunAsync(
                    context,
                    id,
                    $"replace node {id} with node {next}, and remove it permanently?",
                    (cluster, validateOnly) => cluster.ReplaceNodeAsync(id, next, validateOnly, ct),
                    ct);
            },
        };
    }

    public static CliCommand Remove()
    {
        Argument<string> node = NodeIdArguments.Argument("ID");
        Option<bool> move = Options.Switch("--move", null, "First spread its replicas over the other nodes.");
        var removal = new Removal();
        return new CliCommand("remove-node", "Remove a node from the cluster permanently.")
        {
            Arguments = { node },
            Options = { move, removal.Wait, removal.Change.Yes, removal.Change.DryRun },
            Examples =
            [
                ("cluster remove-node 4", "one that has no replicas"),
                ("cluster remove-node 3 --move --wait -y", "node 3 is removed when this returns"),
            ],
            Details = "Without --move a node that has replicas is refused, with exit code 4.\n"
                + "A removed node never rejoins automatically: it must be added again, and start with an empty data directory.",
            Run = (context, ct) =>
            {
                int id = NodeIdArguments.Parse(context.Arguments.GetRequiredValue(node));
                return removal.RunAsync(
                    context,
                    id,
                    $"remove node {id} permanently?",
                    (cluster, validateOnly) => cluster.RemoveNodeAsync(id, context.Arguments.GetValue(move), validateOnly, ct),
                    ct);
            },
        };
    }

    /// <summary>The steps shared by replace-node and remove-node: preview, confirm, apply, wait.</summary>
    private sealed class Removal
    {
        public Option<bool> Wait { get; } = MoveWait.Option("the node is removed");

        public ChangeConfirmation Change { get; } = new();

        public async Task<ExitCode> RunAsync(
            CommandContext context, int node, string prompt, Func<ClusterAdmin, bool, Task<MovePlan>> change, CancellationToken ct)
        {
            await using LogBrokerClient client = context.CreateClient();
            MovePlan plan = await change(client.Cluster, true);
            ShowChange(context, node, plan);
            ChangeConfirmation.Warn(context, await MoveWarnings.DescribeAsync(client, plan, ct));
            if (context.Arguments.GetValue(Change.DryRun))
            {
                context.ReportResult(Record(context, node, plan, isApplied: false, isRemoved: false), "nothing was changed (dry run)");
                return ExitCode.Ok;
            }

            await context.ConfirmAsync(context.Arguments.GetValue(Change.Yes), prompt, ct);
            plan = await change(client.Cluster, false);
            bool waits = context.Arguments.GetValue(Wait);
            if (waits)
            {
                await new MoveWait(context, client).ForRemovalAsync(node, ct);
            }

            bool isRemoved = waits
                || (plan.Moves.Count == 0 && (await client.Cluster.ListNodesAsync(server: null, ct)).RemovedNodeIds.Contains(node));
            context.ReportResult(
                Record(context, node, plan, isApplied: true, isRemoved),
                isRemoved ? $"node {node} is removed" : $"node {node} will be removed once it has no replicas; {MoveText.WatchHint}");
            return ExitCode.Ok;
        }

        private static void ShowChange(CommandContext context, int node, MovePlan plan)
        {
            NodeLoad held = plan.Nodes.FirstOrDefault(n => n.NodeId == node)?.Before ?? default;
            ChangeConfirmation.DiffLine(context, '-', $"node {node}: {Load(held.Replicas, held.SizeBytes)}");
            foreach (NodeShare other in plan.Nodes.Where(n => n.After.Replicas > n.Before.Replicas))
            {
                string more = Load(other.After.Replicas - other.Before.Replicas, other.After.SizeBytes - other.Before.SizeBytes);
                ChangeConfirmation.DiffLine(context, '+', $"node {other.NodeId}: {more}");
            }
        }

        private static string Load(int replicas, long bytes) => $"{HumanSize.Counted(replicas, "replica")}, {HumanSize.Bytes(bytes)}";

        private static OutputRecord Record(CommandContext context, int node, MovePlan plan, bool isApplied, bool isRemoved)
        {
            OutputRecord record = MoveRecords.Plan(plan, isApplied, context.Format);
            record.Add("nodeId", node);
            record.Add("removed", isRemoved, isRemoved ? "yes" : "not yet");
            return record;
        }
    }
}
