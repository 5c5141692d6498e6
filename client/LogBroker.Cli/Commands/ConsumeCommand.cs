using System.CommandLine;
using System.Globalization;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>consume</c>: its options; <see cref="ConsumeRun"/> does the work.</summary>
internal static class ConsumeCommand
{
    /// <summary>How long to wait when no broker responds. A service would wait indefinitely, but a CLI user needs an error.</summary>
    private static readonly TimeSpan UnreachableMax = TimeSpan.FromMinutes(2);

    /// <summary>The help text on positions and formats, shared with <c>search</c>.</summary>
    public const string Help =
        """
        Positions (--from, --until):
          start (earliest), end (latest), 47 (an offset), +10 (10 after the start), -10 (10 before the end), @-1h (ago: ms s m h d w),
          2026-02-14, '2026-02-14 08:30' (UTC), 2026-02-14T08:30+02:00, @1771027200000 (milliseconds). A range A:B in --from sets both;
          --until is exclusive; with a time, it reads every record with an earlier timestamp.
          PARTITION=OFFSET pairs, such as 0=120,1=98, give a position for each partition.
        Format (-f):
          %t topic, %p partition, %o offset, %k key, %v value, %s size of the value, %h headers, %d date, %T date in milliseconds,
          %n number, %% percent; %k %v %h take the suffix {json} {hex} {base64}; \n \t \0 \xHH are escapes. A newline is added
          unless the format ends in an escape; end it with \c to add nothing.
        """;

    public static CliCommand Create()
    {
        var args = new Args();
        var command = new CliCommand("consume", "Read records.")
        {
            Arguments = { args.Topics },
            Options =
            {
                args.Range.From, args.Range.Until, args.Range.Partitions, args.Count, args.Follow, args.FromFollowers, args.Group,
                args.SessionTimeout, args.Format, args.Delimiter, args.KeyDelimiter, args.Isolation, args.Filter, args.Decode,
            },
            Examples =
            [
                ("consume orders", "all existing records, then stop"),
                ("consume orders --follow --from end", "only new records"),
                ("consume orders --from @-1h --until @-30m", "by time"),
                ("consume orders -n 10 --from -10 -p 0", "the last ten of a partition"),
                ("consume orders -g billing", "shares the partitions with the other members of a group, and commits"),
                ("consume orders --filter 'header.type = refund'", "the broker sends only the records that match"),
                ("consume orders -f '%p:%o %k=%v{json}'", "in a format of your own"),
                ("consume orders --decode", "Avro and Protobuf records as JSON"),
                ("consume orders -o jsonl > orders.jsonl", "lossless, for produce -i jsonl"),
                ("consume orders -o csv --columns %k,customer.name,total", "the key and two fields of JSON values, below a header"),
            ],
            Details = Help,
            Run = (context, ct) => RunAsync(context, args, ct),
        };
        foreach (Option option in args.Csv.All)
        {
            command.Options.Add(option);
        }

        return command;
    }

    private static Task<ExitCode> RunAsync(CommandContext context, Args args, CancellationToken ct)
    {
        string? group = context.Arguments.GetValue(args.Group);
        string[] partitions = context.Arguments.GetRequiredValue(args.Range.Partitions);
        if (group is not null && (context.Arguments.GetValue(args.Range.Until) is not null || partitions.Length > 0))
        {
            throw CliException.Usage("with -g the group assigns partitions and reading never ends: leave out --until and --partition");
        }

        string[] names = [.. context.Arguments.GetRequiredValue(args.Topics).Distinct()];
        if (Array.Find(names, static n => TimeOnly.TryParse(n, CultureInfo.InvariantCulture, out _) && n.Contains(':')) is { } hour)
        {
            throw CliException.Usage($"'{hour}' is not a topic", $"quote a date with its time: --from '2026-02-14 {hour}'");
        }

        string? from = context.Arguments.GetValue(args.Range.From);
        var options = new ReadOptions
        {
            AllowFollowers = context.Arguments.GetValue(args.FromFollowers),
            Filter = FilterOption.Read(context.Arguments, args.Filter),
            Isolation = context.Arguments.GetValue(args.Isolation) == "uncommitted" ? ReadIsolation.Uncommitted : ReadIsolation.Committed,
            ReuseBuffers = true,
        };
        string? session = context.Arguments.GetValue(args.SessionTimeout);
        if (group is null && session is not null)
        {
            throw CliException.Usage("--session-timeout is for members of a group: add -g GROUP");
        }

        ConsumerOptions? member = group is null ? null : GroupOptions(group, names, from, session, options);
        ConsumePlan plan = args.Range.Read(context, member is not null || context.Arguments.GetValue(args.Follow));
        RecordSink sink = Sink(
            context,
            context.Arguments.GetValue(args.Format),
            context.Arguments.GetValue(args.Delimiter),
            context.Arguments.GetValue(args.KeyDelimiter),
            names.Length > 1);
        sink = args.Csv.Sink(context) ?? sink;
        long? count = context.Arguments.GetValue(args.Count);
        var decode = DecodeOption.Read(context, args.Decode);
        return member is not null
            ? new GroupConsumeRun(context, member, sink, count, decode).RunAsync(ct)
            : new ConsumeRun(context, names, plan, options, sink, count, decode).RunAsync(ct);
    }

    /// <summary>A group resumes from its committed offsets; <c>--from</c> only sets where a new group starts.</summary>
    private static ConsumerOptions GroupOptions(string group, string[] topics, string? from, string? session, ReadOptions read) => new()
    {
        GroupId = GroupCommands.CheckedGroup(group),
        Topics = topics,
        SessionTimeout = SessionTimeoutOf(session),
        UnreachableTimeout = SessionTimeoutOf(session) > UnreachableMax ? SessionTimeoutOf(session) : UnreachableMax,
        Read = read with { UnreachableTimeout = Timeout.InfiniteTimeSpan },
        AutoOffsetReset = from switch
        {
            null or "start" or "earliest" => AutoOffsetReset.Earliest,
            "end" or "latest" => AutoOffsetReset.Latest,
            _ => throw CliException.Usage(
                $"--from: with -g a new group begins at start or end, not at '{from}'",
                $"see: logbroker group reset {group} --to {from}"),
        },
    };

    private static TimeSpan SessionTimeoutOf(string? text)
    {
        TimeSpan time = text is null ? TimeSpan.FromSeconds(45) : DurationText.Parse(text, "--session-timeout");
        return time > TimeSpan.Zero && time <= TimeSpan.FromMinutes(30)
            ? time // the broker enforces the minimum
            : throw CliException.Usage($"--session-timeout: {text} must be above 0 and at most 30m");
    }

    /// <summary>Creates the record writer that -f, -D, -K and -o select.</summary>
    public static RecordSink Sink(CommandContext context, string? format, string? delimiter, string? keyDelimiter, bool showsTopic)
    {
        bool hasDelimiter = delimiter is not null || keyDelimiter is not null;
        if ((format is not null && hasDelimiter) || (context.HasOutputFormat && (format is not null || hasDelimiter)))
        {
            throw CliException.Usage("-f, -D with -K, and -o are mutually exclusive");
        }

        Stream stdout = context.Host.Stdout;
        if (format is not null)
        {
            return new FormattedRecordSink(stdout, RecordFormat.Parse(format));
        }

        // Piped output defaults to one record per line, which is what produce reads.
        return hasDelimiter || (!context.HasOutputFormat && !context.Host.StdoutIsTerminal)
            ? new DelimitedRecordSink(
                stdout,
                Escapes.ParseDelimiter(delimiter ?? "\\n", "-D"),
                keyDelimiter is null ? null : Escapes.ParseDelimiter(keyDelimiter, "-K"))
            : RecordSink.For(context, showsTopic);
    }

    private sealed class Args
    {
        public Argument<string[]> Topics { get; } =
            new("topic") { HelpName = "TOPIC", Description = "One or more topics.", Arity = ArgumentArity.OneOrMore };

        public RangeOptions Range { get; } = new("the current end; with --follow never");

        public Option<long?> Count { get; } = Options.Number("--count", "-n", "N", "Stop after this many records.", 1);

        public Option<bool> Follow { get; } = Options.Switch("--follow", "-F", "Wait for new records, until Ctrl-C.");

        public Option<bool> FromFollowers { get; } = Options.Switch(
            "--from-followers", null, "Read from any replica, not from leaders only: the same records, perhaps a moment later.");

        public Option<string?> Isolation { get; } = Options.Choice(
            "--isolation", null, "LEVEL", "committed (default), or uncommitted: open and aborted transactions too.", "committed",
            "uncommitted");

        public Option<string?> Group { get; } = Options.Text(
            "--group", "-g", "GROUP", "Read as a member of a group, from its committed offsets, until Ctrl-C or -n.");

        public Option<string?> Filter { get; } =
            FilterOption.Create("Only records that match this query, as in search. With -g it is stored with the group.");

        public Option<string?> SessionTimeout { get; } = Options.Text(
            "--session-timeout", null, "TIME", "With -g: the member's session timeout. Default 45s; the broker allows 6s to 30m.");

        public Option<string?> Format { get; } = Options.Text("--format", "-f", "FORMAT", "The output format of a record; see below.");

        public Option<string?> Delimiter { get; } =
            Options.Text("--delimiter", "-D", "DELIM", "What to write after each record. Default: \\n. As in produce.");

        public Option<string?> KeyDelimiter { get; } =
            Options.Text("--key-delimiter", "-K", "DELIM", "Write the key and this delimiter before the value. As in produce.");

        public Option<bool> Decode { get; } = DecodeOption.Create();

        public CsvOutputOptions Csv { get; } = new();
    }
}
