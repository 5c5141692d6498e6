using System.CommandLine;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster moves</c>, <c>cluster cancel-moves</c> and <c>cluster throttle</c>: for reassignments in progress.</summary>
internal static class ClusterMoveCommands
{
    public static CliCommand Moves()
    {
        Option<bool> watch = Options.Switch("--watch", "-w", "Keep polling and print every change, until Ctrl-C.");
        Option<bool> wait = MoveWait.Option("all moves have ended");
        return new CliCommand("moves", "List partition reassignments, their progress, and what they are waiting for.")
        {
            Options = { watch, wait },
            Examples =
            [
                ("cluster moves", "moves in progress, and recently finished ones"),
                ("cluster moves --watch", "prints again on every change"),
                ("cluster moves -o json | jq .atRest", "true when all have ended, for scripts"),
            ],
            Details = "States: waiting (see the reason); copying; changing (the new replicas become voters); done; cancelled.\n"
                + "A '?' as the time left means that there is no estimate yet, or that writes outpace the copy.",
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                if (context.Arguments.GetValue(watch))
                {
                    Options.RejectIfGiven(context.Arguments, [wait], "does not go with --watch, which never ends");
                    return await WatchAsync(context, client, ct);
                }

                if (context.Arguments.GetValue(wait))
                {
                    await new MoveWait(context, client).ForMovesAsync([], static _ => true, ct);
                }

                Show(context, await client.Cluster.ListMovesAsync(ct), at: null);
                return ExitCode.Ok;
            },
        };
    }

    public static CliCommand Cancel()
    {
        Option<string?> topic = Options.Text("--topic", "-t", "TOPIC", "Only the moves of this topic. Default: all.");
        Option<string[]> partitions = Options.Repeatable("--partition", "-p", "N", "Only these partitions of --topic: 0, 0,2 or 0-5.");
        Option<bool> wait = MoveWait.Option("they are rolled back");
        return new CliCommand("cancel-moves", "Cancel reassignments, keeping the partitions on their original nodes.")
        {
            Options = { topic, partitions, wait },
            Examples =
            [
                ("cluster cancel-moves", "all of them"),
                ("cluster cancel-moves -t orders -p 3 --wait", "one move; returns once it is rolled back"),
            ],
            Details = "Works even if the target nodes are down. Their partial copies are deleted. Completed moves are not undone.\n"
                + "A node that was to be removed and keeps a replica stays in the cluster. Healing waits its full time again.",
            Run = async (context, ct) =>
            {
                string? name = context.Arguments.GetValue(topic);
                int[]? chosen = ConsumePlan.ParsePartitions(context.Arguments.GetRequiredValue(partitions));
                if (name is null && chosen is not null)
                {
                    throw CliException.Usage("--partition needs --topic");
                }

                await using LogBrokerClient client = context.CreateClient();
                int count = name is null ? 0 : await PartitionCountAsync(client, name, chosen, ct);
                MovePlan plan = await client.Cluster.CancelMovesAsync(
                    name is null ? null : (chosen ?? Enumerable.Range(0, count)).Select(p => new TopicPartition(name, p)), ct);
                if (context.Arguments.GetValue(wait))
                {
                    // Internal partitions may keep gaining replicas, so wait only for those whose moves were cancelled.
                    bool IsAwaited(PartitionMove move) => name is null
                        ? !TopicName.IsInternal(move.Topic) || plan.Moves.Any(m => m.Topic == move.Topic && m.Partition == move.Partition)
                        : move.Topic == name && chosen?.Contains(move.Partition) != false;
                    await new MoveWait(context, client).ForMovesAsync([.. plan.Wanted], IsAwaited, ct);
                }

                // The original nodes already have all the data, so report that there is nothing to copy.
                plan = plan with { Moves = [.. plan.Moves.Select(move => move with { SizeBytes = 0 })] };
                context.ReportResult(
                    MoveRecords.Plan(plan, isApplied: true, context.Format),
                    plan.Moves.Count == 0 ? "there is no move to cancel" : $"cancelled {HumanSize.Counted(plan.Moves.Count, "move")}");
                return ExitCode.Ok;
            },
        };
    }

    public static CliCommand Throttle()
    {
        var rate = new Argument<string>("rate") { HelpName = "RATE|off", Description = "Bytes per second, such as 50MiB; or off." };
        rate.CompletionSources.Add("off");
        return new CliCommand("throttle", "Limit the replication rate of reassignments on each node.")
        {
            Arguments = { rate },
            Examples = [("cluster throttle 50MiB", "also applies to running moves"), ("cluster throttle off", "no limit")],
            Details = "Limits what a node sends to new replicas and what its own new replicas fetch. Voters are never throttled.\n"
                + "The limit persists until changed. If writes exceed it, a move never completes; cluster moves reports this.",
            Run = async (context, ct) =>
            {
                long bytes = ParseRate(context.Arguments.GetRequiredValue(rate));
                await using LogBrokerClient client = context.CreateClient();
                await client.Cluster.ThrottleMovesAsync(bytes, ct);
                context.ReportResult(
                    new OutputRecord { { "bytesPerSecond", bytes } },
                    bytes == 0 ? "moves are not throttled" : $"moves copy at most {MoveText.Rate(bytes)} per node");
                return ExitCode.Ok;
            },
        };
    }

    /// <summary>Returns a topic's partition count.</summary>
    /// <exception cref="CliException">The topic or a chosen partition does not exist.</exception>
    internal static async Task<int> PartitionCountAsync(LogBrokerClient client, string topic, int[]? chosen, CancellationToken ct)
    {
        int count = (await client.Cluster.ListPartitionsAsync(topic, server: null, ct)).Count;
        if (count == 0)
        {
            throw new CliException(ExitCode.NotFound, $"topic {ShownValue.Of(topic)} does not exist", "see: logbroker topic list");
        }

        return chosen is [.., var last] && last >= count
            ? throw new CliException(ExitCode.NotFound, ErrorText.NoPartition(topic, last, count))
            : count;
    }

    private static long ParseRate(string text) => MoveText.ParseRate(text)
        ?? throw CliException.Usage($"'{text}' is not a rate above 0", "bytes per second, such as 50MiB or 100MB/s; off for no limit");

    private static async Task<ExitCode> WatchAsync(CommandContext context, LogBrokerClient client, CancellationToken ct)
    {
        WatchLoop.RejectJsonFormat(context);
        MovesReport? last = null;
        try
        {
            return await WatchLoop.RunAsync(context, PollAsync, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested && last is { IsAtRest: false })
        {
            context.Info("the moves continue");
            throw;
        }

        async Task<(string Shape, Func<string, Task> Show)> PollAsync(CancellationToken cancellation)
        {
            MovesReport report = last = await client.Cluster.ListMovesAsync(cancellation);
            string fingerprint = string.Join(
                '\n',
                report.Moves.Select(m => $"{m.Topic}/{m.Partition} {string.Join(',', m.ToNodeIds)} {m.State} {m.BytesLeft} {m.Reason}")
                    .Append($"{string.Join(',', report.RemovingNodeIds)} {report.ThrottleBytesPerSecond} {report.IsFromController}"));
            return (fingerprint, ShowAt);

            Task ShowAt(string at)
            {
                Show(context, report, at);
                return Task.CompletedTask;
            }
        }
    }

    private static void Show(CommandContext context, MovesReport report, string? at)
    {
        if (context.Format == OutputFormat.Json || (context.Format == OutputFormat.Jsonl && at is not null))
        {
            context.Output.Single(MoveRecords.Report(report));
            return;
        }

        if (at is not null && context.Format == OutputFormat.Table)
        {
            context.Host.Stdout.Write(Encoding.UTF8.GetBytes($"\n{at}\n"));
        }

        context.Output.List("moves", report.Moves.Select(move => MoveRecords.Move(move, context.Format)));
        context.Host.Stdout.Flush();
        context.Info(MoveText.Summary(report));
    }
}
