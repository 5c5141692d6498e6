using System.CommandLine;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>cluster moves</c>, <c>cluster cancel-moves</c> and <c>cluster throttle</c>: for moves that are under way.</summary>
internal static class ClusterMoveCommands
{
    /// <summary>The moves, once or again and again.</summary>
    public static CliCommand Moves()
    {
        Option<bool> watch = Options.Switch("--watch", "-w", "Go on looking, and show whatever changes, until Ctrl-C.");
        Option<bool> wait = MoveWait.Option("all moves have ended");
        return new CliCommand("moves", "List the partitions that move: how far they are, and what they wait for.")
        {
            Options = { watch, wait },
            Examples =
            [
                ("cluster moves", "those under way, and those that ended lately"),
                ("cluster moves --watch", "again whenever something changes"),
                ("cluster moves -o json | jq .atRest", "true when all have ended, for scripts"),
            ],
            Details = "States: waiting (for what the reason says); copying; changing (the new nodes get their votes); done; cancelled.\n"
                + "A '?' as the time left says that it is not known yet, or that more is written than is copied.",
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                if (context.Arguments.GetValue(watch))
                {
                    Options.Refuse(context.Arguments, [wait], "does not go with --watch, which never ends");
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

    /// <summary>Moving partitions go back.</summary>
    public static CliCommand Cancel()
    {
        Option<string?> topic = Options.Text("--topic", "-t", "TOPIC", "Only the moves of this topic. Default: all.");
        Option<string[]> partitions = Options.Many("--partition", "-p", "N", "Only these of its partitions: 0, 0,2 or 0-5.");
        Option<bool> wait = MoveWait.Option("they are back");
        return new CliCommand("cancel-moves", "Have moving partitions stay on the nodes that they had.")
        {
            Options = { topic, partitions, wait },
            Examples =
            [
                ("cluster cancel-moves", "all of them"),
                ("cluster cancel-moves -t orders -p 3 --wait", "one; it is back when this returns"),
            ],
            Details = "This works while new nodes are dead too. What they have copied is deleted. A move that is done stays done.\n"
                + "A node that was to be removed and keeps a replica stays in the cluster.",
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
                    // The broker's own partitions may go on growing, and are waited for only where they were cancelled.
                    bool IsAwaited(PartitionMove move) => name is null
                        ? !TopicName.IsInternal(move.Topic) || plan.Moves.Any(m => m.Topic == move.Topic && m.Partition == move.Partition)
                        : move.Topic == name && chosen?.Contains(move.Partition) != false;
                    await new MoveWait(context, client).ForMovesAsync([.. plan.Wanted], IsAwaited, ct);
                }

                // The nodes that they go back to have all of them.
                plan = plan with { Moves = [.. plan.Moves.Select(move => move with { SizeBytes = 0 })] };
                context.Outcome(
                    MoveRecords.Plan(plan, isApplied: true, context.Format),
                    plan.Moves.Count == 0 ? "there is no move to cancel" : $"cancelled {HumanSize.Counted(plan.Moves.Count, "move")}");
                return ExitCode.Ok;
            },
        };
    }

    /// <summary>Moves get slower or faster.</summary>
    public static CliCommand Throttle()
    {
        var rate = new Argument<string>("rate") { HelpName = "RATE|off", Description = "Bytes per second, such as 50MiB; or off." };
        rate.CompletionSources.Add("off");
        return new CliCommand("throttle", "Limit how fast each node copies replicas that move.")
        {
            Arguments = { rate },
            Examples = [("cluster throttle 50MiB", "at once, also for moves under way"), ("cluster throttle off", "as fast as it goes")],
            Details = "It limits what a node sends to new replicas, and what its own new replicas fetch; never replicas that vote.\n"
                + "It stays until it is changed. A partition that is written faster than that never arrives: cluster moves says so.",
            Run = async (context, ct) =>
            {
                long bytes = ParseRate(context.Arguments.GetRequiredValue(rate));
                await using LogBrokerClient client = context.CreateClient();
                await client.Cluster.ThrottleMovesAsync(bytes, ct);
                context.Outcome(
                    new OutputRecord { { "bytesPerSecond", bytes } },
                    bytes == 0 ? "moves are not throttled" : $"moves copy at most {MoveWords.Rate(bytes)} per node");
                return ExitCode.Ok;
            },
        };
    }

    /// <summary>How many partitions a topic has.</summary>
    /// <exception cref="CliException">One of the chosen ones is not among them.</exception>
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

    private static long ParseRate(string text) =>
        text == "off" ? 0
        : HumanUnits.TryParseBytes(text.EndsWith("/s", StringComparison.Ordinal) ? text[..^2] : text, out long bytes) && bytes > 0 ? bytes
        : throw CliException.Usage($"'{text}' is no rate above 0", "bytes per second, such as 50MiB or 100MB/s; off for no limit");

    private static async Task<ExitCode> WatchAsync(CommandContext context, LogBrokerClient client, CancellationToken ct)
    {
        WatchLoop.RefuseDocument(context);
        MovesReport? last = null;
        try
        {
            return await WatchLoop.RunAsync(context, LookAsync, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested && last is { IsAtRest: false })
        {
            context.Note("the moves go on");
            throw;
        }

        async Task<(string Shape, Func<string, Task> Show)> LookAsync(CancellationToken cancellation)
        {
            MovesReport report = last = await client.Cluster.ListMovesAsync(cancellation);
            string shape = string.Join(
                '\n',
                report.Moves.Select(m => $"{m.Topic}/{m.Partition} {string.Join(',', m.ToNodeIds)} {m.State} {m.BytesLeft} {m.Reason}")
                    .Append($"{string.Join(',', report.RemovingNodeIds)} {report.ThrottleBytesPerSecond} {report.IsFromController}"));
            return (shape, ShowAt);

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
        context.Note(MoveWords.Summary(report));
    }
}
