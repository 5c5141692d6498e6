using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The <c>queue</c> command, with the subcommands that change nothing: <c>list</c>, <c>describe</c> and <c>peek</c>.</summary>
internal static class QueueCommands
{
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Creates the command with its subcommands.</summary>
    public static CliCommand Create() => new("queue", "Create and inspect work queues, and run a command for each job.")
    {
        QueueCreateCommand.Create(),
        List(),
        Describe(),
        QueueChangeCommands.Alter(),
        Peek(),
        QueueWorkCommand.Create(),
        QueueCancelCommand.Create(),
        QueueRedriveCommand.Create(),
        QueueChangeCommands.Reset(),
        QueueChangeCommands.Delete(),
    };

    private static CliCommand List() => new("list", "List queues, including Kafka's share groups.")
    {
        Examples =
        [
            ("queue list", "name, topics, counts, workers, and what blocks each"),
            ("queue list | cut -f1", "names only"),
        ],
        Run = async (context, ct) =>
        {
            await using LogBrokerClient client = context.CreateClient();
            OutputRecord[] queues = await client.Queues.DescribeAllAsync(ct).Select(QueueRecords.Summary).ToArrayAsync(ct);
            context.List("queues", queues, "no queues yet; create one with: logbroker queue create NAME");
            return ExitCode.Ok;
        },
    };

    private static CliCommand Describe()
    {
        var args = new QueueArguments();
        Option<bool> watch = Options.Switch("--watch", "-w", "Keep polling and show every change, until Ctrl-C.");
        return new CliCommand("describe", "Show a queue: counts, settings, workers, and why nothing moves.")
        {
            Arguments = { args.Queue },
            Options = { watch },
            Examples =
            [
                ("queue describe mail", "everything about it"),
                ("queue describe mail --watch", "again whenever something changes"),
                ("queue describe mail -o json | jq .unfinished", "the number of jobs left"),
            ],
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                if (context.Arguments.GetValue(watch))
                {
                    WatchLoop.RejectJsonFormat(context);
                    return await WatchLoop.RunAsync(context, PollAsync, ct);
                }

                await Show(await client.Queues.DescribeAsync(args.NameIn(context), ct), at: null);
                return ExitCode.Ok;

                async Task<(string, Func<string, Task>)> PollAsync(CancellationToken cancellation)
                {
                    QueueDescription queue = await client.Queues.DescribeAsync(args.NameIn(context), cancellation);
                    return (QueueRecords.Fingerprint(queue), at => Show(queue, at));
                }

                Task Show(QueueDescription queue, string? at)
                {
                    context.Output.Single(QueueRecords.Details(queue, at));
                    return Task.CompletedTask;
                }
            },
        };
    }

    private static CliCommand Peek()
    {
        var args = new QueueArguments();
        Option<bool> dead = Options.Switch("--dead", null, "Show the dead letters that are not redriven yet, and why they failed.");
        Option<long?> count = Options.Number("--count", "-n", "N", "Show at most this many. Default: 20.", 1, 10_000);
        Option<bool> decode = DecodeOption.Create();
        Option<bool> includeEarlier = EarlierLetters.CreateOption();
        return new CliCommand("peek", "Show unfinished records or dead letters, without taking them.")
        {
            Arguments = { args.Queue },
            Options = { dead, includeEarlier, count, args.Topic, args.Partitions, decode },
            Examples =
            [
                ("queue peek mail", "the oldest unfinished records, with state, failures and due time"),
                ("queue peek mail --dead -o jsonl", "dead letters, with whole values and error details"),
            ],
            Run = async (context, ct) =>
            {
                bool isDead = context.Arguments.GetValue(dead);
                Options.RejectIfGiven(context.Arguments, isDead ? [] : [includeEarlier], "needs --dead");
                await using LogBrokerClient client = context.CreateClient();
                QueueDescription queue = await client.Queues.DescribeAsync(args.NameIn(context), ct);
                var earlier = new EarlierLetters(context, includeEarlier);
                int max = (int)(context.Arguments.GetValue(count) ?? 20);
                QueuePartitionDescription[] chosen = isDead ? [] : await AwaitLeadersAsync(context, client, args, queue, ct);
                var peek = new QueuePeek(client, queue.Definition, context.Host.Time, DecodeOption.Read(context, decode));
                IAsyncEnumerable<OutputRecord> all = isDead
                    ? earlier.ReadAsync(client, queue.Name, args.ChooseDeadLetters(context, queue), ct).Select(peek.OfAsync)
                    : chosen.Where(p => p.Counts?.Unfinished > 0).ToAsyncEnumerable().SelectMany(p => peek.ReadAsync(p, max, ct));
                OutputRecord[] shown = await all.Take(max).ToArrayAsync(ct);
                context.List(isDead ? "deadLetters" : "entries", shown, $"found no {(isDead ? "dead letters" : "unfinished records")}");
                context.Host.Stdout.Flush();
                earlier.ReportSkipped();
                if (shown.Length == max && context.Arguments.GetValue(count) is null)
                {
                    context.Info($"these are the first {max}; --count shows more");
                }

                return Array.Find(chosen, p => p.Counts is null) is { } unknown
                    ? throw new CliException(ExitCode.Partial, $"{unknown.Topic}/{unknown.Partition} is left out: {unknown.Detail}")
                    : ExitCode.Ok;
            },
        };
    }

    /// <summary>Returns the chosen partitions once each has a leader that reports its counts, or as they are at the timeout.</summary>
    private static async Task<QueuePartitionDescription[]> AwaitLeadersAsync(
        CommandContext context, LogBrokerClient client, QueueArguments args, QueueDescription queue, CancellationToken ct)
    {
        TimeProvider time = context.Host.Time;
        long begin = time.GetTimestamp();
        QueuePartitionDescription[] chosen = args.Choose(context, queue);
        while (chosen.Any(p => p.Counts is null) && time.GetElapsedTime(begin) < context.RequestTimeout)
        {
            await Task.Delay(LeaderPollInterval, time, ct);
            chosen = args.Choose(context, await client.Queues.DescribeAsync(queue.Name, ct));
        }

        return chosen;
    }
}
