using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>top</c>: a live screen, or single samples for scripts.</summary>
internal static class TopCommand
{
    private const string Help =
        """
        Keys: q, Esc or Ctrl-C quit; left and right (or s) choose the column to sort by; r reverses; Tab goes to the next list; up, down,
        PgUp, PgDn, Home and End scroll. Without a terminal, or with -o or -n, it writes the rates of one interval and exits.
        """;

    private static readonly TimeSpan IntervalMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IntervalMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan KeyPollInterval = TimeSpan.FromMilliseconds(40);

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        Option<string?> interval = Options.Text("--interval", "-d", "TIME", "The time between two samples. Default 2s.");
        Option<long?> count = Options.Number("--count", "-n", "N", "Write N samples, one after another, and exit.", 1);
        return new CliCommand("top", "Watch the rates of topics, the lag of groups, and the nodes.")
        {
            Options = { interval, count },
            Examples = [("top", "until q"), ("top -o jsonl -d 10s -n 6", "a minute of rates, for a program")],
            Details = Help,
            Run = (context, ct) =>
                RunAsync(context, IntervalOf(context, interval), context.Arguments.GetValue(count), ct),
        };
    }

    private static TimeSpan IntervalOf(CommandContext context, Option<string?> option)
    {
        string? text = context.Arguments.GetValue(option);
        TimeSpan interval = DurationText.Parse(text ?? "2s", option.Name);
        return interval >= IntervalMin && interval <= IntervalMax
            ? interval
            : throw CliException.Usage($"{option.Name}: {text} is not from 100ms to 1h");
    }

    private static async Task<ExitCode> RunAsync(CommandContext context, TimeSpan interval, long? count, CancellationToken ct)
    {
        if (context.Format == OutputFormat.Csv || (context.Format == OutputFormat.Json && count > 1))
        {
            throw CliException.Usage(count > 1 ? "-n writes several documents" : "CSV cannot hold three tables", "use -o jsonl");
        }

        // If no broker responds, fail with the same timeout and message as other commands.
        await using (LogBrokerClient client = context.CreateClient())
        {
            await client.Cluster.GetMetadataAsync(null, ct);
        }

        await using var sampler = new TopSampler(context);
        TopSample first = await sampler.TakeAsync(ct);
        return count is null && !context.HasOutputFormat && context.Host.OpenScreen is { } open
            ? await WatchAsync(context, sampler, first, interval, open, ct)
            : await WriteAsync(context, sampler, interval, count ?? 1, ct);
    }

    private static async Task<ExitCode> WriteAsync(
        CommandContext context, TopSampler sampler, TimeSpan interval, long count, CancellationToken ct)
    {
        var screen = new TopScreen(context);
        ExitCode exit = ExitCode.Ok;
        await sampler.TakeAsync(ct); // the first sample had to connect, so its timestamp is too early
        for (long taken = 0; taken < count; taken++)
        {
            TopSample sample = await NextAsync(context, sampler, interval, ct);
            context.Host.Stdout.Write(taken > 0 && context.Format == OutputFormat.Table ? "\n"u8 : []);
            context.Output.Single(screen.Record(sample));
            context.Host.Stdout.Flush();
            foreach ((string name, TopList list) in new[] { ("topics", sample.Topics), ("groups", sample.Groups), ("nodes", sample.Nodes) })
            {
                if (list.Failure is { } failure)
                {
                    context.Error($"the {name} are missing: {ErrorText.Of(failure, context)}", null);
                    exit = ExitCode.Partial;
                }
            }
        }

        return exit;
    }

    private static async Task<ExitCode> WatchAsync(
        CommandContext context, TopSampler sampler, TopSample sample, TimeSpan interval, Func<IFullScreen> open, CancellationToken ct)
    {
        var screen = new TopScreen(context);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task<TopSample> next = NextAsync(context, sampler, interval, stop.Token);
        try
        {
            using IFullScreen terminal = open();
            (int Width, int Height)? drawnSize = null;
            while (true)
            {
                for (; terminal.ReadKey() is { } key; drawnSize = null)
                {
                    if (key.KeyChar is 'q' or 'Q' or '\e' or '\u0003')
                    {
                        return key.KeyChar == '\u0003' ? ExitCode.Interrupted : ExitCode.Ok;
                    }

                    screen.Press(key);
                }

                if (next.IsCompleted)
                {
                    sample = await next;
                    drawnSize = null;
                    next = NextAsync(context, sampler, interval, stop.Token);
                }

                (int Width, int Height) size = terminal.Size;
                if (size != drawnSize)
                {
                    terminal.Show(screen.Lines(sample, size.Width, size.Height));
                    drawnSize = size;
                }

                await Task.Delay(KeyPollInterval, context.Host.Time, ct);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<TopSample> NextAsync(CommandContext context, TopSampler sampler, TimeSpan interval, CancellationToken ct)
    {
        await Task.Delay(interval, context.Host.Time, ct);
        return await sampler.TakeAsync(ct);
    }
}
