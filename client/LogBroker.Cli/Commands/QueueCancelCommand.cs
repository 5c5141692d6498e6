using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>queue cancel</c>.</summary>
internal sealed class QueueCancelCommand
{
    private readonly QueueArguments _args = new();
    private readonly ChangeConfirmation _change = new();
    private readonly Option<bool> _dryRun = Options.Switch("--dry-run", null, "List the jobs, but cancel none.");
    private readonly Option<string[]> _offsets = Options.Repeatable("--offset", null, "N", "The jobs at these offsets: 7, 7,9 or 7-20.");
    private readonly Option<string?> _key = Options.Text("--key", "-k", "TEXT", "The unfinished jobs with this key. Searches the backlog.");
    private readonly Option<bool> _hex = Options.Switch("--hex", null, "The key is given in hexadecimal, such as 0xff006b.");
    private readonly Option<string?> _receipts =
        Options.Text("--receipts", null, "FILE|-", "The jobs that produce -o jsonl has listed in this file; - is stdin.");

    public static CliCommand Create()
    {
        var it = new QueueCancelCommand();
        return new CliCommand("cancel", "Cancel jobs, so that no worker gets them.")
        {
            Arguments = { it._args.Queue },
            Options =
            {
                it._key, it._hex, it._offsets, it._receipts, it._args.Topic, it._args.Partitions, it._change.Yes, it._dryRun,
            },
            Examples =
            [
                ("queue cancel mail --key ada", "finds the jobs of this key, and prompts"),
                ("queue cancel mail -p 0 --offset 47 --yes", "one job of those that queue peek shows"),
                ("queue cancel mail --receipts sent.jsonl --yes", "the jobs of: produce mail -o jsonl > sent.jsonl"),
            ],
            Details = "The records stay in the topic for other readers. A job that a worker holds is not cancelled.\n"
                + "Exit code 8 if only some jobs were cancelled; if none was, 4 for held or finished jobs, and 3 for missing ones.\n"
                + "With --key, finished jobs are listed, but do not count for the exit code.",
            Run = it.RunAsync,
        };
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult arguments = context.Arguments;
        CheckCombinations(arguments);
        string queue = _args.NameIn(context);
        await using LogBrokerClient client = context.CreateClient();
        JobOffset[] jobs = await FindAsync(context, client, ct);
        if (jobs.Length == 0)
        {
            context.Output.List("jobs", []);
            throw NoJob(queue);
        }

        string what = $"{HumanSize.Counted(jobs.Length, "job")} of queue {queue}";
        if (arguments.GetValue(_dryRun))
        {
            context.Output.List("jobs", jobs.Select(job => LineOf(job.Topic, job.Partition, job.Offset)));
            context.Host.Stdout.Flush();
            context.Info($"would cancel up to {what}; nothing was changed (dry run)");
            return ExitCode.Ok;
        }

        await context.ConfirmAsync(arguments.GetValue(_change.Yes), $"cancel up to {what}?", ct);
        await using CancellationTokenRegistration notice =
            ct.Register(() => context.Info("interrupted: some jobs may be cancelled; the command is safe to repeat"));
        return Report(context, queue, await client.Queues.CancelOffsetsAsync(queue, jobs, ct));
    }

    private void CheckCombinations(ParseResult arguments)
    {
        Option[] choices = [_key, _offsets, _receipts];
        if (choices.Count(option => arguments.GetResult(option) is { Implicit: false }) != 1)
        {
            throw CliException.Usage(
                "expected exactly one of --key, --offset and --receipts", "to skip all jobs, use: logbroker queue reset QUEUE --to end");
        }

        if (arguments.GetValue(_key) is null)
        {
            Options.RejectIfGiven(arguments, [_hex], "needs --key");
        }

        if (arguments.GetValue(_receipts) is not null)
        {
            Options.RejectIfGiven(arguments, [_args.Topic, _args.Partitions], "excludes --receipts, which name their partitions");
        }
    }

    private async Task<JobOffset[]> FindAsync(CommandContext context, LogBrokerClient client, CancellationToken ct)
    {
        ParseResult arguments = context.Arguments;
        long[] offsets = JobOffsets.Parse(arguments.GetRequiredValue(_offsets));
        QueueDescription queue = await client.Queues.DescribeAsync(_args.NameIn(context), ct);
        QueuePartitionDescription[] chosen = _args.Choose(context, queue);
        if (arguments.GetValue(_receipts) is { } path)
        {
            return await JobOffsets.ReadReceiptsAsync(context.Host, path, ct);
        }

        if (arguments.GetValue(_key) is { } text)
        {
            HashSet<(string, int)> partitions = [.. chosen.Select(p => (p.Topic, p.Partition))];
            ReadOnlyMemory<byte> key = TableCommands.ParseKey(text, arguments.GetValue(_hex));
            IReadOnlyList<JobOffset> found = await client.Queues.FindByKeyAsync(queue.Name, key, arguments.GetValue(_args.Topic), ct);
            return [.. found.Where(job => partitions.Contains((job.Topic, job.Partition)))];
        }

        return chosen is [var only]
            ? Array.ConvertAll(offsets, offset => new JobOffset(only.Topic, only.Partition, offset))
            : throw CliException.Usage($"--offset needs one partition, not {chosen.Length}", "add --partition N");
    }

    private ExitCode Report(CommandContext context, string queue, IReadOnlyList<CancelResult> results)
    {
        context.Output.List("jobs", results.Select(result =>
        {
            OutputRecord line = LineOf(result.Topic, result.Partition, result.Offset);
            line.Add("outcome", QueueRecords.Word(result.Status));
            return line;
        }));
        context.Host.Stdout.Flush();

        // The search for a key also finds its earlier jobs, which the user has not asked for.
        bool isByKey = context.Arguments.GetValue(_key) is not null;
        CancelResult[] wanted = [.. results.Where(result => !isByKey || result.Status != CancelStatus.Finished)];
        CancelStatus[] missed = [.. wanted.Select(result => result.Status).Where(status => status != CancelStatus.Cancelled)];
        if (wanted.Length == 0)
        {
            throw NoJob(queue);
        }

        string done = $"cancelled {HumanSize.Counted(wanted.Length - missed.Length, "job")} of queue {queue}";
        if (missed.Length == 0)
        {
            context.Info(done);
            return ExitCode.Ok;
        }

        ExitCode ifNone = missed.All(status => status == CancelStatus.NotFound) ? ExitCode.NotFound : ExitCode.Conflict;
        var reasons = missed.CountBy(status => status).Select(same => $"{HumanSize.Count(same.Value)} {ReasonOf(same.Key)}");
        throw new CliException(
            missed.Length < wanted.Length ? ExitCode.Partial : ifNone,
            $"{done}; not cancelled: {string.Join(", ", reasons)}",
            missed.Contains(CancelStatus.Held) ? "a held job can be cancelled if its attempt fails, or its worker gives it back" : null);
    }

    private static string ReasonOf(CancelStatus status) => status switch
    {
        CancelStatus.Held => "held by a worker",
        CancelStatus.Finished => "finished already",
        CancelStatus.NotFound => "after the end of the partition",
        _ => "with an unknown outcome",
    };

    private static CliException NoJob(string queue) => new(
        ExitCode.NotFound, $"found no such unfinished job in queue {queue}", $"see: logbroker queue peek {ShellCommandLine.Quoted(queue)}");

    private static OutputRecord LineOf(string topic, int partition, long offset) =>
        new() { { "topic", topic }, { "partition", partition }, { "offset", offset } };
}
