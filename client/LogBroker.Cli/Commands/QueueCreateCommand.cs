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
            QueueDefinition queue = await CreateAsync(context, client, name, topics, settings, ct);
            context.ReportResult(
                QueueRecords.Definition(queue),
                arguments.GetValue(_dryRun) ? $"queue {name} can be created; nothing changed (dry run)"
                    : $"created queue {name} on {string.Join(", ", topics)}; "
                        + (queue.DeadLetterTopic is { } dead ? $"dead letters go to {dead}" : "it drops dead records"));
            await QueueRetention.WarnAsync(context, client, topics, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.QueueAlreadyExists && arguments.GetValue(_ifNotExists))
        {
            QueueDefinition queue = await client.Queues.GetAsync(name, ct);
            context.ReportResult(QueueRecords.Definition(queue), $"queue {name} exists, on {string.Join(", ", queue.Topics)}");
        }

        return ExitCode.Ok;
    }

    private async Task<QueueDefinition> CreateAsync(
        CommandContext context, LogBrokerClient client, string name, string[] topics, Dictionary<string, string> settings,
        CancellationToken ct)
    {
        bool isDry = context.Arguments.GetValue(_dryRun);
        try
        {
            QueueDefinition queue = await client.Queues.CreateAsync(name, topics, settings, isDry, ct);
            if (context.Arguments.GetValue(_partitions) is not null)
            {
                context.Info("--partitions has no effect on a topic that exists; see: logbroker topic add-partitions --help");
            }

            return queue;
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            // The broker looks for the topics last, so the rest of the request is valid.
            await CreateMissingTopicsAsync(context, client, topics, isDry, ct);
        }

        return isDry
            ? new QueueDefinition(name, topics, [.. settings.Select(s => new QueueSetting(s.Key, s.Value, IsDefault: false))])
            : await client.Queues.CreateAsync(name, topics, settings, validateOnly: false, ct);
    }

    private async Task CreateMissingTopicsAsync(
        CommandContext context, LogBrokerClient client, string[] topics, bool isDry, CancellationToken ct)
    {
        var planned = new List<TopicDescription>();
        foreach (string topic in topics)
        {
            try
            {
                if (await QueueRetention.FindAsync(client, topic, ct) is null)
                {
                    planned.Add(await client.Topics.CreateAsync(topic, Configure, validateOnly: true, ct));
                }
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.TopicAlreadyExists)
            {
                // Another run of the same script was faster.
            }
        }

        foreach (TopicDescription topic in planned)
        {
            if (!isDry)
            {
                await client.Topics.EnsureAsync(topic.Name, Configure, ct);
            }

            context.Info($"{(isDry ? "would create" : "created")} topic {topic.Name} with "
                + $"{HumanSize.Counted(topic.Partitions.Count, "partition")} and {QueueRetention.Key}={QueueRetention.Wait}");
        }

        void Configure(TopicSpec spec)
        {
            spec.Partitions = (int)(context.Arguments.GetValue(_partitions) ?? 0);
            spec.Config[QueueRetention.Key] = QueueRetention.Wait;
        }
    }
}
