using System.CommandLine;
using LogBroker.Client;
using LogBroker.Load;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>perf</c>: its options; <see cref="PerfRun"/> does the work.</summary>
internal sealed class PerfCommand
{
    private const string Help =
        $"""
        Creates a topic {PerfTopic.Prefix}…, writes and reads it, and deletes it, also after Ctrl-C or an error.
        Latencies count from the time at which a record was due, so a stall counts for every record that it delays.
        At full speed they are mostly time in the producer's buffer: use --rate to measure latency.
        """;

    private const int ClientsMax = 64;
    private const long RecordBytesMax = 8 * 1024 * 1024;
    private static readonly TimeSpan TimeMax = TimeSpan.FromDays(1);

    private readonly Option<string?> _rate =
        Options.Text("--rate", null, "RATE", "Records a second of all producers, such as 500 or 20k; default: full speed.");

    private readonly Option<string?> _duration = Options.Text("--duration", null, "TIME", "How long to measure; default 10s.");
    private readonly Option<string?> _warmup = Options.Text("--warmup", null, "TIME", "Unmeasured load before that, or 0; default 2s.");
    private readonly Option<string?> _maxSize =
        Options.Text("--max-size", null, "SIZE", "Stop early when this much is written, warm-up included; default 2GiB.");

    private readonly Option<string?> _recordSize = Options.Text("--record-size", null, "SIZE", "The size of each value; default 1KiB.");
    private readonly Option<long?> _producers = Options.Number("--producers", null, "N", "Producers; default 1.", 1, ClientsMax);
    private readonly Option<long?> _readers =
        Options.Number("--readers", null, "N", "Readers, which share the partitions, or 0; default 1.", 0, ClientsMax);

    private readonly Option<long?> _partitions = Options.Number("--partitions", "-p", "N", "Partitions; default 6.", 1, int.MaxValue);
    private readonly Option<long?> _replicas =
        Options.Number("--replication-factor", "-r", "N", "Replicas of each partition; default as in topic create.", 1, int.MaxValue);

    private readonly Option<string[]> _config =
        Options.Repeatable("--config", "-c", "KEY=VALUE", "Configuration of the topic, such as durability=memory.");

    public static CliCommand Create()
    {
        var it = new PerfCommand();
        return new CliCommand("perf", "Measure throughput and latency on a temporary topic.")
        {
            Options =
            {
                it._rate, it._duration, it._warmup, it._maxSize, it._recordSize, it._producers, it._readers, it._partitions, it._replicas,
                it._config,
            },
            Examples =
            [
                ("perf", "throughput at full speed"),
                ("perf --rate 5k --duration 1m", "latency at 5,000 records a second"),
                ("perf --record-size 100 --readers 0 -o json", "only write, small records, for a script"),
            ],
            Details = Help,
            Run = it.RunAsync,
        };
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        PerfSettings settings = Read(context.Arguments);
        await using LogBrokerClient client = context.CreateClient();
        var topic = new PerfTopic(context, client);
        bool isRemoved;
        try
        {
            TopicDescription created = await topic.CreateAsync(settings, ct);
            context.Info(PerfReport.Announcement(topic.Name, settings));
            await using var run = new PerfRun(context, settings, topic.Name);
            PerfReport.Write(context, settings, created, await run.RunAsync(ct));
        }
        catch (LogBrokerException e) when (HintOf(e, settings) is { } hint)
        {
            throw new CliException(ErrorText.ExitOf(e), ErrorText.Of(e, context), hint);
        }
        finally
        {
            isRemoved = await topic.TryRemoveAsync();
        }

        ct.ThrowIfCancellationRequested();
        return isRemoved ? ExitCode.Ok : ExitCode.Partial;
    }

    /// <summary>Replaces the general hints that would name the temporary topic, which the next run does not use.</summary>
    private static string? HintOf(LogBrokerException failure, PerfSettings settings) => failure.Reason switch
    {
        ErrorCode.NotAuthorized => "unless an ACL denies it, an administrator can allow it with: logbroker acl allow "
            + ShellCommandLine.Quoted(failure.Details.GetValueOrDefault("principal", "USER"))
            + $" --operation all --topic {PerfTopic.Prefix} --prefix",
        ErrorCode.RecordTooLarge => $"lower --record-size, or add -c max.message.bytes={settings.RecordBytes + 1024}",
        ErrorCode.OutcomeUnknown => "check the cluster with: logbroker cluster health",
        ErrorCode.UnknownTopicOrPartition => "the topic was deleted during the run; run the command again",
        _ => null,
    };

    private PerfSettings Read(ParseResult given)
    {
        long recordBytes = SizeOf(given.GetValue(_recordSize) ?? "1KiB", _recordSize.Name);
        if (recordBytes is < ValueChecksum.HeadBytes or > RecordBytesMax)
        {
            throw CliException.Usage(
                $"--record-size: '{given.GetValue(_recordSize)}' is not from {ValueChecksum.HeadBytes} bytes "
                + $"to {HumanUnits.OfBytes(RecordBytesMax)}");
        }

        string warmup = given.GetValue(_warmup) ?? "2s";
        bool skipsWarmup = HumanUnits.TryParseMilliseconds(warmup, out long warmupMs) && warmupMs == 0;
        var settings = new PerfSettings
        {
            RecordsPerSecond = given.GetValue(_rate) is { } rate ? RateOf(rate) : null,
            Duration = TimeOf(given.GetValue(_duration) ?? "10s", _duration.Name),
            Warmup = skipsWarmup ? TimeSpan.Zero : TimeOf(warmup, _warmup.Name),
            BytesMax = SizeOf(given.GetValue(_maxSize) ?? "2GiB", _maxSize.Name),
            RecordBytes = (int)recordBytes,
            Producers = (int)(given.GetValue(_producers) ?? 1),
            Readers = (int)(given.GetValue(_readers) ?? 1),
            Partitions = (int)(given.GetValue(_partitions) ?? 6),
            ReplicationFactor = (int)(given.GetValue(_replicas) ?? 0),
            TopicConfig = KeyValuePairs.Parse(given.GetRequiredValue(_config), _config.Name),
        };
        if (settings.BytesMax < recordBytes)
        {
            throw CliException.Usage(
                $"--max-size: '{given.GetValue(_maxSize)}' is less than one record of {recordBytes} bytes",
                "raise it, or lower --record-size");
        }

        if (settings.Readers > settings.Partitions)
        {
            throw CliException.Usage(
                $"--readers: {settings.Readers} is more than the {HumanSize.Counted(settings.Partitions, "partition")} that they share",
                "lower it, or raise --partitions");
        }

        return settings;
    }

    private static int RateOf(string text)
    {
        double rate = Math.Round(RecordRate.Parse(text).RecordsPerSecond, 6);
        return rate >= 1 && double.IsInteger(rate)
            ? (int)rate
            : throw CliException.Usage($"--rate: '{text}' is not a whole number of records a second", "for example 1, 500 or 2.5k");
    }

    private static TimeSpan TimeOf(string text, string option)
    {
        TimeSpan time = DurationText.Parse(text, option);
        return time <= TimeMax ? time : throw CliException.Usage($"{option}: '{text}' is longer than the limit of {TimeMax.Days}d");
    }

    private static long SizeOf(string text, string option) => HumanUnits.TryParseBytes(text, out long bytes)
        ? bytes
        : throw CliException.Usage($"{option}: '{text}' is not a size", "a number of bytes, or with a unit: 100, 4KiB, 10GiB");
}
