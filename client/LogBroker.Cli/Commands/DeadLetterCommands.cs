using System.CommandLine;
using System.Runtime.ExceptionServices;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>dead-letter list</c> and <c>dead-letter replay</c>.</summary>
internal static class DeadLetterCommands
{
    /// <summary>Creates the command group.</summary>
    public static CliCommand Create() => new("dead-letter", "List and replay the records that a group's handler failed on.")
    {
        List(),
        Replay(),
    };

    private static CliCommand List()
    {
        var args = new SourceOptions();
        return new CliCommand("list", "Show a group's dead letters that are not replayed yet, and why they failed.")
        {
            Arguments = { args.Topic },
            Options = { args.Group, args.DeadLetterTopic },
            Examples =
            [
                ("dead-letter list orders -g billing", "the position of each original record, and the error"),
                ("dead-letter list orders -g billing -o jsonl", "with stack traces"),
            ],
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                Source source = await args.ReadAsync(context, client, ct);
                long count = 0;
                context.Output.BeginList("deadLetters");
                await foreach (ConsumedRecord record in
                    client.ReadDeadLettersAsync(source.Topic, source.Group, source.DeadLetterTopic, includeGaps: true, ct))
                {
                    DeadLetter letter = DeadLetter.From(record.Headers)!;
                    context.Output.Item(Describe(letter, record.TimestampMs));
                    if (letter.DeletedUntil is null)
                    {
                        count++;
                    }
                }

                context.Output.EndList();
                context.Host.Stdout.Flush();
                context.Info($"{source.Counted(count)} to replay");
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand Replay()
    {
        var args = new SourceOptions();
        var change = new ChangeConfirmation();
        Option<string?> format = Options.Text("--format", "-f", "FORMAT", "The output format of a record, as in consume.");
        return new CliCommand("replay", "Write a group's dead letters to stdout, and mark them as replayed.")
        {
            Arguments = { args.Topic },
            Options = { args.Group, args.DeadLetterTopic, format, change.Yes, change.DryRun },
            Examples =
            [
                ("dead-letter replay orders -g billing --dry-run", "writes them, and marks nothing"),
                ("dead-letter replay orders -g billing -o jsonl --yes > failed.jsonl", "for a program that handles them"),
            ],
            Details = "Each record has the topic, partition, offset and time of the original.\n"
                + "Once it is written, later replays skip it, here and in the SDK.\n"
                + "Do not produce the records to their topic again: every other group would get them twice.",
            Run = async (context, ct) =>
            {
                RecordSink sink = ConsumeCommand.Sink(context, context.Arguments.GetValue(format), null, null, showsTopic: false);
                await using LogBrokerClient client = context.CreateRetryingClient();
                Source source = await args.ReadAsync(context, client, ct);
                bool isDry = context.Arguments.GetValue(change.DryRun);
                if (isDry)
                {
                    await PreviewAsync(client, source, sink, ct);
                }
                else
                {
                    string request = $"write the dead letters of group {source.Group} to stdout, and mark them as replayed?";
                    await context.ConfirmAsync(context.Arguments.GetValue(change.Yes), request, ct);
                    try
                    {
                        await ReplayAsync(client, source, sink, ct);
                    }
                    catch (RecordsDeletedException gap)
                    {
                        context.ReportGap(gap.Topic!, gap.Partition!.Value, gap.FirstOffset, gap.NextOffset);
                    }
                }

                sink.Complete();
                context.Info($"{(isDry ? "would replay" : "replayed")} {source.Counted(sink.Count)}");
                return ct.IsCancellationRequested ? ExitCode.Interrupted : ExitCode.Ok;
            },
        };
    }

    private static async Task PreviewAsync(LogBrokerClient client, Source source, RecordSink sink, CancellationToken ct)
    {
        await foreach (ConsumedRecord record in client.ReadDeadLettersAsync(source.Topic, source.Group, source.DeadLetterTopic, ct))
        {
            sink.Write(Original(record.Key, record.Value, record.Headers));
        }
    }

    /// <summary>Marks a record as replayed once it is flushed. If stdout fails, the replay stops before that record.</summary>
    private static async Task ReplayAsync(LogBrokerClient client, Source source, RecordSink sink, CancellationToken ct)
    {
        var options = new HandlerOptions
        {
            DeadLetterTopic = source.DeadLetterTopic,
            Concurrency = 1,
            Order = HandlingOrder.Partition,
            OnFailure = FailurePolicy.KeepTrying,
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        ExceptionDispatchInfo? failure = null;
        try
        {
            await client.ReplayDeadLettersAsync<byte[]?, byte[]?>(source.Topic, source.Group, WriteAsync, options, null, null, stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            failure?.Throw();
        }

        async Task WriteAsync(Record<byte[]?, byte[]?> record, CancellationToken _)
        {
            try
            {
                sink.Write(Original(MemoryOf(record.Key), MemoryOf(record.Value), record.Headers));
                sink.Flush();
            }
            catch (Exception e)
            {
                failure ??= ExceptionDispatchInfo.Capture(e);
                await stop.CancelAsync();
                throw;
            }
        }
    }

    /// <summary>Converts bytes and preserves null, which the implicit conversion would turn into empty bytes.</summary>
    private static ReadOnlyMemory<byte>? MemoryOf(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes;

    private static ShownRecord Original(ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte>? value, IReadOnlyList<RecordHeader> headers)
    {
        DeadLetter origin = DeadLetter.From(headers)!;
        return new ShownRecord(origin.Topic, origin.Partition, origin.Offset, origin.Timestamp.ToUnixTimeMilliseconds())
        {
            Key = key,
            Value = value,
            Headers = headers,
        };
    }

    private static OutputRecord Describe(DeadLetter letter, long failedAtMs) => new()
    {
        { "topic", letter.Topic },
        { "partition", letter.Partition },
        { "offset", letter.Offset },
        { "failedAtMs", failedAtMs, TimestampText.Of(failedAtMs) },
        { "attempts", letter.Attempts },
        { "errorType", letter.ErrorType },
        { "reason", letter.Reason },
        { "details", letter.Details, null, false },
    };

    private sealed record Source(string Topic, string Group, string DeadLetterTopic)
    {
        public string Counted(long count) => $"{HumanSize.Counted(count, "dead letter")} of group {Group} in {DeadLetterTopic}";
    }

    private sealed class SourceOptions
    {
        public Argument<string> Topic { get; } = new("topic") { HelpName = "TOPIC", Description = "The topic of the original records." };

        public Option<string?> Group { get; } = Options.Text("--group", "-g", "GROUP", "The group whose handler failed. Required.");

        public Option<string?> DeadLetterTopic { get; } =
            Options.Text("--dead-letter-topic", null, "TOPIC", "The dead-letter topic. Default: TOPIC.dead.");

        public async Task<Source> ReadAsync(CommandContext context, LogBrokerClient client, CancellationToken ct)
        {
            string topic = context.Arguments.GetRequiredValue(Topic);
            string group = GroupCommands.CheckedGroup(context.Arguments.GetValue(Group)
                ?? throw CliException.Usage("groups share a dead-letter topic: name one with -g GROUP", "see: logbroker group list"));
            string dead = context.Arguments.GetValue(DeadLetterTopic) ?? topic + TopicName.DeadLettersSuffix;
            try
            {
                await client.Topics.GetAsync(dead, ct);
                return new Source(topic, group, dead);
            }
            catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
            {
                throw new CliException(
                    ExitCode.NotFound,
                    $"there is no dead-letter topic {dead}; the first record that fails creates it",
                    "TOPIC is the topic of the original records; --dead-letter-topic selects another dead-letter topic");
            }
        }
    }
}
