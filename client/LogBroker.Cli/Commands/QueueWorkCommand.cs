using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>queue work</c>: its options; <see cref="WorkRun"/> does the work.</summary>
internal sealed class QueueWorkCommand
{
    private const string Help =
        """
        The record's value is the command's stdin; no shell is involved. Exit code 0 accepts the record, 65 dead-letters it at once,
        and any other retries it. The end of stderr goes into the dead letter. The lock is renewed while the command runs.
        Variables: LOGBROKER_RECORD_QUEUE, _TOPIC, _PARTITION, _OFFSET, _ATTEMPT and _KEY.
        A command that cannot be started, or that Ctrl-C interrupts, costs its record no attempt.
        With several queues, a free command takes the job of the earliest queue, among the jobs that the worker has received.
        """;

    private readonly Argument<string[]> _queues =
        new("queue") { HelpName = "QUEUE", Description = "The queues, the most urgent first.", Arity = ArgumentArity.OneOrMore };

    private readonly Argument<string[]> _command =
        new("command") { HelpName = "COMMAND", Description = "The program and its arguments.", Arity = ArgumentArity.ZeroOrMore };

    private readonly Option<long?> _concurrency = Options.Number("--concurrency", "-j", "N", "Commands at a time. Default: 1.", 1, 1_000);
    private readonly Option<long?> _count = Options.Number("--count", "-n", "N", "Stop after this many runs of the command.", 1);
    private readonly Option<string?> _input = Options.Choice(
        "--input", "-i", "FORMAT", "The command's stdin: value (default), or jsonl with key and headers.", "value", "jsonl");

    private readonly Option<string?> _attemptTimeout =
        Options.Text("--attempt-timeout", null, "DURATION", "Kill a command after this time, as a failed attempt. Default and limit: 1d.");

    private readonly Option<string?> _drainTimeout =
        Options.Text("--drain-timeout", null, "DURATION", "How long running commands may continue after a stop. Default: 10s.");

    private readonly Option<bool> _decode =
        Options.Switch("--decode", null, "Pass keys and values that have a schema in the registry as JSON.");

    public static CliCommand Create()
    {
        var it = new QueueWorkCommand();
        return new CliCommand("work", "Run a command for each record, and settle the record by its exit code.")
        {
            Arguments = { it._queues, it._command },
            Trailing = it._command,
            Options = { it._concurrency, it._count, it._input, it._attemptTimeout, it._drainTimeout, it._decode },
            Examples =
            [
                ("queue work mail -- ./send-mail.sh", "one job at a time, until Ctrl-C"),
                ("queue work mail -j 8 --attempt-timeout 2m -- python3 send.py", "eight at a time, two minutes at most for each"),
                ("queue work passwords newsletters -- ./send-mail.sh", "newsletters only while no password is waiting"),
                ("queue work mail -n 1 -i jsonl -- jq .key", "one job, with key and headers"),
            ],
            Details = Help,
            Run = it.RunAsync,
        };
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult arguments = context.Arguments;
        (WorkerQueue[] queues, string[] command) = ReadWords(arguments);
        long runsMax = arguments.GetValue(_count) ?? long.MaxValue;
        var options = new HandlerOptions
        {
            Concurrency = (int)Math.Min(arguments.GetValue(_concurrency) ?? 1, runsMax),
            AttemptTimeout = Duration(arguments, _attemptTimeout, byDefault: "1d", max: "1d"),
            DrainTimeout = Duration(arguments, _drainTimeout, byDefault: "10s", max: "30m"),
        };
        var program = new JobProgram(context.Host, command);

        // Fails fast if the broker or the queue is missing. Later outages may be restarts, so the worker waits them out.
        await using LogBrokerClient client = context.CreateRetryingClient();
        foreach (WorkerQueue queue in queues)
        {
            await client.Queues.GetAsync(queue.Name, ct);
        }

        if (context.Host.StderrIsTerminal)
        {
            context.Info($"working on queue {string.Join(", then ", queues.Select(queue => queue.Name))}; Ctrl-C stops");
        }

        using var run = new WorkRun(context, queues, program, options, ct)
        {
            RunsMax = runsMax,
            PassesJson = arguments.GetValue(_input) == "jsonl",
            Decoder = arguments.GetValue(_decode) ? new RecordDecoder(context.Host.Time) : null,
        };
        return await run.RunAsync(client);
    }

    /// <summary>Splits the words at <c>--</c>, which the parser ignores when it divides them among the arguments.</summary>
    private (WorkerQueue[] Queues, string[] Command) ReadWords(ParseResult arguments)
    {
        string[] words = [.. arguments.GetRequiredValue(_queues), .. arguments.GetValue(_command) ?? []];
        int commandWords = TrailingWords.CountIn(arguments) ?? 0;
        if (commandWords == 0 || commandWords == words.Length)
        {
            throw CliException.Usage(
                "expected one or more queues, then --, then the command", "for example: logbroker queue work mail -- ./send-mail.sh");
        }

        string[] names = words[..^commandWords];
        if (names.CountBy(name => name).FirstOrDefault(name => name.Value > 1).Key is { } repeated)
        {
            throw CliException.Usage($"queue {ShownValue.Of(repeated)} is given twice", "name each queue once, the most urgent first");
        }

        return ([.. names.Select(name => new WorkerQueue(QueueArguments.Checked(name)))], words[^commandWords..]);
    }

    private static TimeSpan Duration(ParseResult arguments, Option<string?> option, string byDefault, string max)
    {
        string text = arguments.GetValue(option) ?? byDefault;
        TimeSpan duration = DurationText.Parse(text, option.Name);
        return duration <= DurationText.Parse(max, option.Name)
            ? duration
            : throw CliException.Usage($"{option.Name}: {text} exceeds {max}");
    }
}
