using System.CommandLine;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>produce</c>: its options; <see cref="ProduceRun"/> does the work.</summary>
internal sealed class ProduceCommand
{
    private const string Help =
        """
        Sends one record per line, or splits the input at the -D delimiter; an empty line is a record with an empty value. The last
        delimiter of the input may be missing. A delimiter may have the escapes \n \r \t \0 \\ \xHH.
        With -i jsonl each line is an object as consume -o jsonl writes it: key, value (or keyBase64, valueBase64), headers,
        timestampMs; topic and offset are ignored, and so is partition without --keep-partitions.
        With -i csv each row below the header becomes a JSON object of strings. The separator and title rows are detected.
        Lost connections and broker restarts are retried for 2 minutes, or for --timeout, without losing, duplicating or
        reordering records. The number of acknowledged records goes to stderr; -o jsonl writes a receipt per record.
        """;

    private readonly Argument<string> _topic = Options.Topic();
    private readonly Argument<string?> _file = new("file")
    {
        HelpName = "FILE|-",
        Description = "The input; - or nothing is stdin. A .gz file is decompressed.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _delimiter = Options.Text("--delimiter", "-D", "DELIM", "The record delimiter. Default: \\n.");
    private readonly Option<string?> _input = Options.Choice(
        "--input", "-i", "FORMAT", "lines (default), jsonl, csv, or bytes: like lines, but without text decoding.",
        "lines", "jsonl", "csv", "bytes");

    private readonly Option<string?> _keyDelimiter = Options.Text("--key-delimiter", "-K", "DELIM", "The separator of key and value.");
    private readonly Option<string?> _keyRegex = Options.Text(
        "--key-regex", null, "REGEX", "Extracts the key from the record: the first group, or the whole match. ^ and $ match per line.");

    private readonly Option<string?> _keyField = Options.Text(
        "--key-field", null, "FIELD", "Takes the key from a field of a JSON value, such as customer.id, or from a column of CSV.");

    private readonly Option<string?> _key = Options.Text("--key", "-k", "KEY", "The key of every record.");
    private readonly Option<string[]> _headers = Options.Repeatable("--header", "-H", "KEY:VALUE", "A header of every record.");
    private readonly Option<long?> _partition = Options.Number("--partition", "-p", "N", "The partition of every record.", 0, int.MaxValue);
    private readonly Option<bool> _tombstone = Options.Switch(
        "--tombstone", null, "Send null values, which delete keys: of -k alone if there is no input; else each record is a key.");

    private readonly Option<string?> _rate = RateOption();
    private readonly Option<string?> _acks = Options.Choice(
        "--acks", null, "ACKS", "quorum (default), leader or none.", "quorum", "leader", "none");

    private readonly Option<string?> _partitioner = Options.Choice(
        "--partitioner", null, "NAME", "Partition keys by murmur2 (Java; default), crc32 (librdkafka) or fnv1a (sarama).",
        [.. StockPartitioners.Names]);
    private readonly Option<string?> _compression = CompressionOption();
    private readonly Option<long?> _compressionLevel = Options.Number(
        "--compression-level", null, "N", "The codec's level: gzip 1 to 9, lz4 1 to 17, zstd up to 22.", int.MinValue, int.MaxValue);

    private readonly Option<bool> _keepPartitions =
        Options.Switch("--keep-partitions", null, "With -i jsonl: use the partition given in each line.");
    private readonly Option<long?> _skip =
        Options.Number("--skip", null, "N", "Skip the first N records of the input, to resume a run.", 0);

    private readonly Option<bool> _atomic = Options.Switch(
        "--atomic", null, "All or nothing: one transaction, of 15 minutes at most. Readers of its partitions wait until it ends.");

    private readonly Option<string?> _transactionalId = Options.Text(
        "--transactional-id", null, "ID", "With --atomic: aborts what a killed run with the same id left open. Default: a random id.");

    private readonly CsvInputOptions _csv = new();
    private readonly FollowOptions _follow = new();
    private readonly ScheduleOptions _schedule = new();
    private readonly ExpiryOption _expiry = new();
    private readonly SchemaOptions _schemas = new();

    /// <summary><c>--rate</c>.</summary>
    public static Option<string?> RateOption() => Options.Text("--rate", null, "RATE", "The maximum record rate: 500, 5k/s, 300/m.");

    /// <summary><c>--compression</c>.</summary>
    public static Option<string?> CompressionOption() => Options.Choice(
        "--compression", "-z", "CODEC", "none (default), gzip, snappy, lz4 or zstd.", "none", "gzip", "snappy", "lz4", "zstd");

    /// <summary>Parses the value of <c>--compression</c>.</summary>
    public static Compression CompressionOf(string? codec) => codec is null ? Compression.None : Enum.Parse<Compression>(codec, true);

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        var it = new ProduceCommand();
        var command = new CliCommand("produce", "Write records.")
        {
            Arguments = { it._topic, it._file },
            Options =
            {
                it._delimiter, it._input, it._keyDelimiter, it._keyRegex, it._keyField, it._key, it._headers, it._partition, it._tombstone,
                it._partitioner, it._rate, it._acks, it._compression, it._compressionLevel, it._keepPartitions, it._skip, it._atomic,
                it._transactionalId,
            },
            Examples =
            [
                ("produce orders < orders.txt", "one record per line"),
                ("produce orders orders.txt -K : --rate 5k/s", "key before the first colon, 5,000 records a second"),
                ("produce orders orders.csv -i csv --key-field id", "each row as a JSON object, with the column id as key"),
                ("produce logs --follow app.log --state app.state", "as tail -F; the next run resumes where this one stops"),
                ("produce orders -k 42 -H source:web", "key 42, a header, values from the terminal"),
                ("produce packages Packages -D '\\n\\n' --key-regex '^Package: (.*)$'", "stanzas with an empty line between them"),
                ("produce orders -i jsonl < orders.jsonl", "what consume -o jsonl has written"),
                ("produce orders orders.jsonl --schema orders-value", "each line of JSON as Avro or Protobuf"),
                ("produce orders orders.txt --atomic", "all records or none, even after an error or Ctrl-C"),
                ("produce mail --delay 10m < reminders.txt", "queues deliver these records in ten minutes"),
                ("produce orders -k 42 --tombstone", "delete key 42"),
            ],
            Details = Help,
            Run = it.RunAsync,
        };
        foreach (Option option in (Option[])[.. it._schemas.All, .. it._schedule.All, it._expiry.Ttl, .. it._csv.All, .. it._follow.All])
        {
            command.Options.Add(option);
        }

        return command;
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult arguments = context.Arguments;
        var options = new ProducerOptions
        {
            Acks = arguments.GetValue(_acks) switch { "leader" => Acks.Leader, "none" => Acks.None, _ => Acks.Quorum },
            Compression = CompressionOf(arguments.GetValue(_compression)),
            Partitioner = StockPartitioners.Find(arguments.GetValue(_partitioner)) ?? KeyPartitioner.Instance,
            CompressionLevel = LevelOf(arguments),
            CompressOversizedRecords = arguments.GetValue(_input) == "jsonl",
            DeliveryTimeout = context.Timeout ?? TimeSpan.FromMinutes(2),
        };
        RecordRate? rate = arguments.GetValue(_rate) is { } rateText ? RecordRate.Parse(rateText) : null;
        RecordTemplate template = Template(arguments);
        CheckCombinations(arguments, template);
        CheckAtomic(arguments);
        string topic = arguments.GetRequiredValue(_topic);
        Func<Stream, IRecordSource> unscheduled = Reader(context, template);
        Func<IRecordSource, IRecordSource> schedule = await _schedule.ReadAsync(context, topic, ct);
        Func<IRecordSource, IRecordSource> expire = await _expiry.ReadAsync(context, topic, ct);
        Func<IRecordSource, IRecordSource> encode = await _schemas.ReadAsync(context, ct);
        Func<Stream, IRecordSource> read = input => expire(schedule(encode(unscheduled(input))));
        if (_follow.Plan(arguments, topic, arguments.GetValue(_file), arguments.GetValue(_skip)) is { } plan)
        {
            using var followed = new FollowedSource(context, plan with { IsText = arguments.GetValue(_input) != "bytes" }, read);
            return await new ProduceRun(context, topic, followed, new ProduceInput(null, null) { Path = plan.Path }, skipped: 0)
                .RunAsync(options, rate, ct);
        }

        ProduceInput input = Open(context, template);
        await using (input.Stream)
        {
            IRecordSource source = input.Stream is { } stream ? read(stream) : schedule(encode(new SingleRecordSource(
                new ProducerRecord(template.Key, null) { Partition = template.Partition, Headers = template.Headers })));
            long skipped = arguments.GetValue(_skip) ?? 0;
            return arguments.GetValue(_atomic)
                ? await new AtomicProduceRun(context, topic, source, input, skipped)
                    .RunAsync(arguments.GetValue(_transactionalId), options, rate, ct)
                : await new ProduceRun(context, topic, source, input, skipped).RunAsync(options, rate, ct);
        }
    }

    private int? LevelOf(ParseResult arguments)
    {
        if (arguments.GetValue(_compressionLevel) is not { } level)
        {
            return null;
        }

        Compression codec = CompressionOf(arguments.GetValue(_compression));
        string name = codec.ToString().ToLowerInvariant();
        if (CompressionLevels.Of((CompressionCodec)codec) is not var (min, max))
        {
            throw CliException.Usage($"--compression-level needs a codec with levels, and {name} has none", "add -z zstd, lz4 or gzip");
        }

        return level >= min && level <= max
            ? (int)level
            : throw CliException.Usage($"--compression-level {level} is not valid for {name}", $"use {min} to {max}");
    }

    private RecordTemplate Template(ParseResult arguments) => new()
    {
        Key = arguments.GetValue(_key) is { } key ? Encoding.UTF8.GetBytes(key) : null,
        Headers = arguments.GetRequiredValue(_headers) is { Length: > 0 } headers ? [.. headers.Select(RecordTemplate.ParseHeader)] : null,
        Partition = (int?)arguments.GetValue(_partition),
        IsTombstone = arguments.GetValue(_tombstone),
    };

    private void CheckAtomic(ParseResult arguments)
    {
        if (!arguments.GetValue(_atomic))
        {
            Options.RejectIfGiven(arguments, [_transactionalId], "needs --atomic");
            return;
        }

        Options.RejectIfGiven(arguments, _follow.All, "is for input without an end, which --atomic could never commit");
        Options.RejectIfGiven(
            arguments, arguments.GetValue(_acks) == "quorum" ? [] : [_acks], "is always quorum with --atomic; leave it out");
        TransactionCommands.CheckedId(arguments.GetValue(_transactionalId) ?? "random");
    }

    private void CheckCombinations(ParseResult arguments, RecordTemplate template)
    {
        int keys = (template.Key is null ? 0 : 1) + (arguments.GetValue(_keyDelimiter) is null ? 0 : 1)
            + (arguments.GetValue(_keyRegex) is null ? 0 : 1);
        if (keys > 1)
        {
            throw CliException.Usage("-k, -K and --key-regex exclude each other");
        }

        if (keys > 0)
        {
            Options.RejectIfGiven(arguments, [_keyField], "excludes -k, -K and --key-regex");
        }

        if (arguments.GetValue(_input) != "csv")
        {
            Options.RejectIfGiven(arguments, _csv.All, "needs -i csv");
        }
        else
        {
            Options.RejectIfGiven(
                arguments, [_delimiter, _keyDelimiter, _keyRegex], "is not for -i csv, which has --separator and --key-field");
            if (template is { IsTombstone: true, Key: null } && arguments.GetValue(_keyField) is null)
            {
                throw CliException.Usage("--tombstone with -i csv needs the column of the keys", "add --key-field COLUMN");
            }
        }

        bool isJsonl = arguments.GetValue(_input) == "jsonl";
        if (isJsonl && (arguments.GetValue(_delimiter) ?? arguments.GetValue(_keyDelimiter) ?? arguments.GetValue(_keyRegex)) is not null)
        {
            throw CliException.Usage("-i jsonl has its own delimiters and keys", "leave out -D, -K and --key-regex");
        }

        if (!isJsonl && arguments.GetValue(_keepPartitions))
        {
            throw CliException.Usage("--keep-partitions needs -i jsonl");
        }
    }

    private ProduceInput Open(CommandContext context, RecordTemplate template)
    {
        string? path = context.Arguments.GetValue(_file);
        if (path is null && template is { IsTombstone: true, Key: not null })
        {
            return new ProduceInput(null, null);
        }

        if (path is null or "-")
        {
            if (context.Host.StdinIsTerminal)
            {
                context.Info("type records, one per line; Ctrl-D ends");
            }

            return new ProduceInput(context.Host.Stdin, null)
            {
                IsInteractive = context.Host.StdinIsTerminal,
                RedirectedPath = context.Host.StdinFile,
            };
        }

        try
        {
            var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 1, FileOptions.SequentialScan);

            // Decompress lines only if the file is also named .gz: otherwise it may hold records that an application compressed itself.
            string inputFormat = context.Arguments.GetValue(_input) ?? "lines";
            bool isGzip = (inputFormat is "csv" or "jsonl" || (inputFormat == "lines" && GzipInput.HasGzipExtension(path)))
                && GzipInput.StartsWithGzipMagic(file);
            return new ProduceInput(isGzip ? new GzipInput(file) : file, file.CanSeek && !isGzip ? file.Length : null)
            {
                // The path of a <(command) substitution no longer exists after the command ends.
                Path = path.StartsWith("/dev/fd/", StringComparison.Ordinal) ? null : path,
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            ExitCode exit = e is FileNotFoundException or DirectoryNotFoundException ? ExitCode.NotFound : ExitCode.Unexpected;
            throw new CliException(exit, $"cannot read {path}: {e.Message}");
        }
    }

    /// <summary>Returns a factory that turns an input stream into a record source.</summary>
    private Func<Stream, IRecordSource> Reader(CommandContext context, RecordTemplate template)
    {
        string? keyField = context.Arguments.GetValue(_keyField);

        // With --key-field, the inner source must keep the value: KeyFieldSource extracts the key, and only then drops the value.
        RecordTemplate withValue = keyField is null ? template : template with { IsTombstone = false };
        string name = context.Arguments.GetValue(_file) is { } path and not "-" ? path : "the input";
        Func<Stream, IRecordSource> read = context.Arguments.GetValue(_input) == "csv"
            ? _csv.CreateSourceFactory(context, withValue, name)
            : input => Lines(context, withValue, input, name);
        return keyField is null ? read : input => new KeyFieldSource(read(input), keyField, template.IsTombstone);
    }

    private IRecordSource Lines(CommandContext context, RecordTemplate template, Stream input, string name)
    {
        ParseResult arguments = context.Arguments;
        string inputFormat = arguments.GetValue(_input) ?? "lines";
        byte[] delimiter = Escapes.ParseDelimiter(arguments.GetValue(_delimiter) ?? "\\n", "-D");
        var text = new TextFileInput(input, name);
        if (inputFormat == "jsonl")
        {
            return new JsonlRecordSource(
                new ChunkReader(text, delimiter, JsonlRecordSource.LineBytesMax), template, arguments.GetValue(_keepPartitions))
            {
                InputName = name,
                OnWarning = context.Info,
                EncodesKeys = arguments.GetValue(_schemas.Keys) is not null,
                EncodesValues = arguments.GetValue(_schemas.Values) is not null,
            };
        }

        bool isBytes = inputFormat == "bytes";
        bool writesEmptyLines = (arguments.GetValue(_keyField) ?? arguments.GetValue(_schemas.Values)) is null;
        string? keyDelimiter = arguments.GetValue(_keyDelimiter);
        string? keyRegex = arguments.GetValue(_keyRegex);
        return new DelimitedRecordSource(
            new ChunkReader(isBytes ? input : text, delimiter),
            template,
            keyDelimiter is null ? null : Escapes.ParseDelimiter(keyDelimiter, "-K"),
            keyRegex is null ? null : DelimitedRecordSource.CompileKeyRegex(keyRegex),
            isBytes ? null : new InputWarnings(context, text, delimiter) { WritesEmptyLines = writesEmptyLines });
    }
}
