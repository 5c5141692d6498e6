using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>queue create</c>, which also creates missing topics.</summary>
internal sealed class QueueCreateCommand
{
    private readonly QueueArguments _args = new();
    private readonly QueueSettingOptions _settings = new("--config");
    private readonly Option<string[]> _topics = Options.Repeatable("--topic", "-t", "TOPIC", "A topic to read. Default: the queue's name.");
    private readonly Option<long?> _partitions =
        Options.Number("--partitions", "-p", "N", "The partitions of a topic that is created.", 1, int.MaxValue);

    private readonly Option<string?> _order = Options.Choice(
        "--order", null, "ORDER", "Deliver one record at a time per key (default) or partition, or none.", "key", "partition", "none");

    private readonly Option<string?> _from =
        Options.Choice("--from", null, "start|end", "start (default) includes the existing records, end skips them.", "start", "end");

    private readonly Option<bool> _ifNotExists =
        Options.Switch("--if-not-exists", null, "Do not fail if the queue exists; leave it as it is.");

    private readonly Option<bool> _dryRun = new ChangeConfirmation().DryRun;

    public static CliCommand Create()
    {
        var it = new QueueCreateCommand();
        var command = new CliCommand("create", "Create a queue, and its topic if that is missing.")
        {
            Arguments = { it._args.Queue },
            Options = { it._topics, it._partitions, it._order, it._from },
            Examples =
            [
                ("queue create mail", "a queue on the topic mail"),
                ("queue create billing --topic orders --from end", "for the new records of an existing topic"),
                ("queue create mail --attempts 10 --backoff 5s --backoff-max 1h", "retries for longer"),
            ],
            Details = "Defaults: 5 attempts, a backoff from 1 s to 30 s, locks of 10 s, and dead letters in TOPIC.dead.\n"
                + "A topic that is created gets retention.queues=wait, so that retention keeps its unfinished records.",
            Run = it.RunAsync,
        };
        foreach (Option option in (Option[])[.. it._settings.All, it._ifNotExists, it._dryRun])
        {
            command.Options.Add(option);
        }

        return command;
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult arguments = context.Arguments;
        string name = _args.NameIn(context);
        string[] topics = arguments.GetRequiredValue(_topics) is { Length: > 0 } given ? [.. given.Distinct()]
            : TopicName.Check(name) is { } invalid ? throw CliException.Usage(invalid.Message, "name the queue's topic with --topic")
            : [name];
        Dictionary<string, string> settings = _settings.Read(arguments);
        QueueSettingOptions.Add(settings, QueueSetting.Order, arguments.GetValue(_order), _order);
        string? start = arguments.GetValue(_from) switch { "start" => "earliest", "end" => "latest", _ => null };
        QueueSettingOptions.Add(settings, "share.auto.offset.reset", start, _from);

        await using LogBrokerClient client = context.CreateClient();
        try
        {
            var creation = new QueueCreation(name, topics, settings, (int)(arguments.GetValue(_partitions) ?? 0));
            Report(context, await creation.RunAsync(client, arguments.GetValue(_dryRun), ct));
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.QueueAlreadyExists && arguments.GetValue(_ifNotExists))
        {
            QueueDefinition queue = await client.Queues.GetAsync(name, ct);
            context.ReportResult(QueueRecords.Definition(queue), $"queue {name} exists, on {string.Join(", ", queue.Topics)}");
        }

        return ExitCode.Ok;
    }

    private void Report(CommandContext context, CreatedQueue created)
    {
        bool isDry = context.Arguments.GetValue(_dryRun);
        if (created.NewTopics.Count == 0 && context.Arguments.GetValue(_partitions) is not null)
        {
            context.Info("--partitions has no effect on a topic that exists; see: logbroker topic add-partitions --help");
        }

        foreach (TopicDescription topic in created.NewTopics)
        {
            context.Info($"{(isDry ? "would create" : "created")} topic {topic.Name} with "
                + $"{HumanSize.Counted(topic.Partitions.Count, "partition")} and {QueueRetention.Key}={QueueRetention.Wait}");
        }

        QueueDefinition queue = created.Queue;
        context.ReportResult(
            QueueRecords.Definition(queue),
            isDry ? $"queue {queue.Name} can be created; nothing changed (dry run)"
                : $"created queue {queue.Name} on {string.Join(", ", queue.Topics)}; "
                    + (queue.DeadLetterTopic is { } dead ? $"dead letters go to {dead}" : "it drops dead records"));
        ChangeConfirmation.Warn(context, created.Warnings);
    }
}
