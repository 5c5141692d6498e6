using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster reassign</c>: shows a plan, from the controller or from <c>--to</c>, and starts it with <c>--apply</c>.</summary>
internal sealed class ReassignCommand
{
    private const string Help =
        """
        Without --to the plan has the fewest moves that balance racks, bytes and leaders. Nothing changes without --apply.
        With --to and one --partition, the first node is the preferred leader. With several partitions the list is rotated by one node
        for each, so that leaders are spread; with --replicas N each partition uses only the first N nodes.
        """;

    private readonly Option<string[]> _topics = Options.Repeatable("--topic", "-t", "TOPIC", "Only this topic may move. Default: all.");
    private readonly Option<string[]> _partitions =
        Options.Repeatable("--partition", "-p", "N", "With --to: these partitions: 0,2 or 0-5.");
    private readonly Option<string?> _to = Options.Text("--to", null, "N,…", "The target nodes, such as 4,5,6.");
    private readonly Option<long?> _replicas =
        Options.Number("--replicas", "-r", "N", "The target replication factor. Default: unchanged.", 1, int.MaxValue);

    private readonly Option<bool> _apply = Options.Switch("--apply", null, "Start the moves.");
    private readonly Option<bool> _wait = MoveWait.Option("the moves are done");

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        var it = new ReassignCommand();
        return new CliCommand("reassign", "Plan moves of replicas between nodes, and start them.")
        {
            Options = { it._topics, it._partitions, it._to, it._replicas, it._apply, it._wait },
            Examples =
            [
                ("cluster reassign", "shows a plan that balances the nodes"),
                ("cluster reassign --apply --wait", "applies the plan, and waits for the moves"),
                ("cluster reassign --replicas 3 --apply", "three replicas of everything"),
                ("cluster reassign -t orders --to 4,5,6 --apply", "a whole topic to these nodes"),
                ("cluster reassign -t orders -p 0 --to 5,4,6 --apply", "one partition; node 5 is the preferred leader"),
            ],
            Details = Help,
            Run = it.RunAsync,
        };
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult given = context.Arguments;
        string[] topics = [.. given.GetRequiredValue(_topics).Distinct()];
        int[]? partitions = ConsumePlan.ParsePartitions(given.GetRequiredValue(_partitions));
        int[]? to = given.GetValue(_to) is { } list ? NodeIdArguments.ParseList(list, _to.Name) : null;
        int replicas = (int)(given.GetValue(_replicas) ?? 0);
        bool isApplied = given.GetValue(_apply);
        Check(topics, partitions, to, replicas, waitsWithoutApply: given.GetValue(_wait) && !isApplied);

        await using LogBrokerClient client = context.CreateClient();
        MovePlan? balanced = to is null ? await client.Cluster.PlanMovesAsync(topics, replicas, ct) : null;
        WantedNodes[] wanted = balanced is not null
            ? [.. balanced.Wanted] : await TargetsAsync(client, topics, partitions, to!, replicas, ct);
        MovePlan plan = balanced ?? await client.Cluster.ReassignAsync(wanted, validateOnly: true, ct);
        ChangeConfirmation.Warn(context, await MoveWarnings.DescribeAsync(client, plan, ct));
        if (isApplied && wanted.Length > 0)
        {
            plan = await client.Cluster.ReassignAsync(wanted, validateOnly: false, ct);
        }

        context.Output.Single(MoveRecords.Plan(plan, isApplied, context.Format));
        context.Host.Stdout.Flush();
        if (!given.GetValue(_wait))
        {
            context.Info(plan.Moves.Count == 0 ? "there is nothing to move"
                : isApplied ? $"moving {MoveText.Size(plan)}; {MoveText.WatchHint}"
                : $"nothing was changed; --apply moves {MoveText.Size(plan)}");
            return ExitCode.Ok;
        }

        // A plan omits moves that are already in progress, so a repeated command must wait for those too.
        HashSet<(string, int)> named = [.. wanted.Select(w => (w.Topic, w.Partition))];
        await new MoveWait(context, client).ForMovesAsync(
            wanted,
            move => to is null ? topics.Length == 0 || topics.Contains(move.Topic) : named.Contains((move.Topic, move.Partition)),
            ct);
        context.Info(plan.Moves.Count == 0 ? "there is nothing to move" : $"moved {HumanSize.Counted(plan.Moves.Count, "partition")}");
        return ExitCode.Ok;
    }

    private static void Check(string[] topics, int[]? partitions, int[]? to, int replicas, bool waitsWithoutApply)
    {
        if (waitsWithoutApply)
        {
            throw CliException.Usage("--wait: without --apply nothing moves", "add --apply, or " + MoveText.WatchHint);
        }

        if (partitions is not null && (to is null || topics.Length != 1))
        {
            throw CliException.Usage("--partition needs one --topic, and --to", "for example --topic orders --partition 0 --to 4,5,6");
        }

        if (to is not null && topics.Length == 0)
        {
            throw CliException.Usage("--to needs --topic", "to empty a node, see: logbroker cluster remove-node --help");
        }

        if (replicas > to?.Length)
        {
            throw CliException.Usage($"--replicas {replicas} is more than the {HumanSize.Counted(to.Length, "node")} of --to");
        }
    }

    private static async Task<WantedNodes[]> TargetsAsync(
        LogBrokerClient client, string[] topics, int[]? partitions, int[] to, int replicas, CancellationToken ct)
    {
        var all = new List<(string Topic, int Partition)>();
        foreach (string topic in topics)
        {
            int count = await ClusterMoveCommands.PartitionCountAsync(client, topic, partitions, ct);
            all.AddRange((partitions ?? Enumerable.Range(0, count)).Select(partition => (topic, partition)));
        }

        return MoveTargets.Of(all, to, replicas);
    }
}
