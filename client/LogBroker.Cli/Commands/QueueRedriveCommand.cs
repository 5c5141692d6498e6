using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>queue redrive</c>.</summary>
internal sealed class QueueRedriveCommand
{
    private readonly QueueArguments _args = new();
    private readonly ChangeConfirmation _change = new();
    private readonly Option<long?> _count = Options.Number("--count", "-n", "N", "Only the first N dead letters.", 1);
    private readonly Option<long?> _offset = Options.Number("--offset", null, "N", "Only the record with this original offset.", 0);
    private readonly Option<bool> _copy = Options.Switch(
        "--copy", null, "If an original is no longer in the log, produce its dead letter to the topic. All readers see that copy.");

    private readonly Option<bool> _includeEarlier = EarlierLetters.CreateOption();

    public static CliCommand Create()
    {
        var it = new QueueRedriveCommand();
        return new CliCommand("redrive", "Deliver a queue's dead records again, with fresh attempts.")
        {
            Arguments = { it._args.Queue },
            Options =
            {
                it._copy, it._count, it._args.Topic, it._args.Partitions, it._offset, it._includeEarlier, it._change.Yes, it._change.DryRun,
            },
            Examples =
            [
                ("queue redrive mail", "counts the dead letters, and prompts"),
                ("queue redrive mail -p 0 --offset 47 --yes", "one record of those that queue peek --dead shows"),
                ("queue redrive mail --copy", "also records that retention has deleted"),
            ],
            Details = "Other queues and groups on the topic see nothing. A second redrive skips the dead letters of the first.\n"
                + "--copy writes nothing to a compacted topic, where an old value would become the current one.",
            Run = it.RunAsync,
        };
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult arguments = context.Arguments;
        await using LogBrokerClient client = context.CreateClient();
        QueueDescription queue = await client.Queues.DescribeAsync(_args.NameIn(context), ct);
        Func<QueueDeadLetter, bool> isInPartitions = _args.ChooseDeadLetters(context, queue);
        long? offset = arguments.GetValue(_offset);
        if (offset is not null && _args.Choose(context, queue).Length > 1)
        {
            throw CliException.Usage("--offset needs one partition", "add --partition N");
        }

        var options = new RedriveOptions
        {
            Copy = arguments.GetValue(_copy),
            IncludeEarlierQueues = arguments.GetValue(_includeEarlier),
            Filter = dead => isInPartitions(dead) && (offset is null || dead.Letter.Offset == offset),
        };

        // The count is part of the command's output, so it has no time limit.
        (long count, long skipped, _) = await RedrivePlan.CreateAsync(
            client, queue.Name, options, arguments.GetValue(_count) ?? long.MaxValue, Timeout.InfiniteTimeSpan, ct);
        EarlierLetters.ReportSkipped(context, _includeEarlier, skipped);
        string what = $"{HumanSize.Counted(count, "dead letter")} of queue {queue.Name}";
        if (count == 0 && offset is not null)
        {
            throw new CliException(
                ExitCode.NotFound, $"offset {offset} has no dead letter that is not redriven yet",
                $"see: logbroker queue peek {ShellCommandLine.Quoted(queue.Name)} --dead");
        }

        if (count == 0 || arguments.GetValue(_change.DryRun))
        {
            string message = count == 0 ? "no dead letters to redrive" : $"would redrive {what}; nothing was changed (dry run)";
            context.ReportResult(RecordOf(count, new RedriveResult(0, 0, 0, 0) { OfEarlierQueues = skipped }), message);
            return ExitCode.Ok;
        }

        await context.ConfirmAsync(arguments.GetValue(_change.Yes), $"redrive {what}?", ct);
        await using CancellationTokenRegistration notice =
            ct.Register(() => context.Info("interrupted: the same command continues, and may redrive some records again"));
        RedriveResult result = await client.Queues.RedriveAsync(queue.Name, RedrivePlan.Limit(options, count), ct);
        return Report(context, count, result with { OfEarlierQueues = skipped }, options.Copy);
    }

    private static ExitCode Report(CommandContext context, long count, RedriveResult result, bool copies)
    {
        context.ReportResult(
            RecordOf(count, result),
            $"made {HumanSize.Counted(result.Redriven, "record")} ready again"
            + (result.Copied > 0 ? $", and copied {HumanSize.Count(result.Copied)} to the topic" : "")
            + (result.NotFinished > 0 ? $"; skipped {HumanSize.Count(result.NotFinished)} that the queue has not finished" : ""));
        return result.Gone == 0 ? ExitCode.Ok : throw new CliException(
            result.Gone < count ? ExitCode.Partial : ExitCode.NotFound,
            $"the log no longer has the original of {HumanSize.Counted(result.Gone, "dead letter")}",
            HintForGone(result, copies));
    }

    private static string HintForGone(RedriveResult result, bool copies)
    {
        if (result.GoneFromCompactedTopics > 0 && (copies || result.GoneFromCompactedTopics == result.Gone))
        {
            return "nothing is copied to a compacted topic, where it could replace a newer value or a deletion; "
                + "read the letters with queue peek --dead, and produce those that are still wanted";
        }

        return copies
            ? "a dead letter without the record's value cannot be copied"
            : "--copy produces the dead letters to the topic instead";
    }

    private static OutputRecord RecordOf(long count, RedriveResult result) => new()
    {
        { "deadLetters", count },
        { "redriven", result.Redriven },
        { "copied", result.Copied },
        { "notFinished", result.NotFinished },
        { "gone", result.Gone },
        { "ofEarlierQueues", result.OfEarlierQueues },
    };
}
