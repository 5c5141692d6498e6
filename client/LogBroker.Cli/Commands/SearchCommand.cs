using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>search</c>: its options; <see cref="SearchRun"/> does the work.</summary>
internal static class SearchCommand
{
    /// <summary>Characters of a condition shown on each side of a syntax error.</summary>
    private const int ShownChars = 36;

    private const string Help =
        """
        Conditions (--where); 'and' joins several:
          FIELD = X, FIELD != X, FIELD contains X, FIELD !contains X, FIELD < N (also <=, >, >=), FIELD exists, FIELD missing
          FIELD is key, value, header.NAME, or a JSON field: value.customer.name, value.items[0].sku, key.id, value."a name".
          An array matches if any of its elements does. X is a word, "text in quotes", or bytes such as hex:00ff.

        """;

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        var args = new Args();
        var command = new CliCommand("search", "Find records by text or by conditions; the search runs on the brokers.")
        {
            Arguments = { args.Topic, args.Text },
            Options =
            {
                args.Where, args.IgnoreCase, args.Range.From, args.Range.Until, args.Range.Partitions, args.Count, args.Format,
                args.Delimiter, args.KeyDelimiter,
            },
            Examples =
            [
                ("search orders 'A-4711'", "text in the key, the value or a header"),
                ("search orders refund -i --from @-1h", "ignoring case, in the last hour"),
                ("search orders --where 'key = customer-7'", "all records of a key"),
                ("search orders -w 'value.total > 100 and header.source = web' -n 10", "by a JSON field and a header; ten at most"),
                ("search orders -w 'value.error exists' -o jsonl", "with partition, offset, time and headers"),
            ],
            Details = Help + ConsumeCommand.Help,
            Run = (context, ct) => RunAsync(context, args, ct),
        };
        Array.ForEach(args.Csv.All, command.Options.Add);
        return command;
    }

    private static Task<ExitCode> RunAsync(CommandContext context, Args args, CancellationToken ct)
    {
        ParseResult arguments = context.Arguments;
        string topic = arguments.GetRequiredValue(args.Topic);
        string text = arguments.GetValue(args.Text) ?? "";
        string[] where = arguments.GetRequiredValue(args.Where);
        CheckQuery(topic, text, where);

        ConsumePlan plan = args.Range.Read(context, follows: false);
        var query = new SearchQuery
        {
            Text = text,
            Where = where,
            IgnoreCase = arguments.GetValue(args.IgnoreCase),
            From = plan.From,
            FromOffsets = plan.Offsets,
            Until = plan.Until ?? Position.End,
            Partitions = plan.ReadsUnlistedPartitions
                ? plan.Partitions
                : [.. plan.Offsets.Keys.Where(p => plan.Partitions?.Contains(p) ?? true)],
            Limit = arguments.GetValue(args.Count),
        };
        RecordSink sink = ConsumeCommand.Sink(
            context,
            arguments.GetValue(args.Format),
            arguments.GetValue(args.Delimiter),
            arguments.GetValue(args.KeyDelimiter),
            showsTopic: false);
        return new SearchRun(context, topic, query, args.Csv.Sink(context) ?? sink).RunAsync(ct);
    }

    private static void CheckQuery(string topic, string text, string[] where)
    {
        int conditions = where.Sum(CountConditions);
        if (text.Length == 0 && conditions == 0)
        {
            throw CliException.Usage(
                "nothing to search for: give a text or --where",
                $"all records are shown by: logbroker consume {ShellCommandLine.Quoted(topic)}");
        }

        if (text.Length > Limits.SearchTextCharsMax)
        {
            throw CliException.Usage(
                $"the text has {text.Length} characters; at most {Limits.SearchTextCharsMax} are allowed", "search for a part of it");
        }

        if (conditions > Limits.SearchConditionsMax)
        {
            throw CliException.Usage($"--where: there are {conditions} conditions; at most {Limits.SearchConditionsMax} are allowed");
        }
    }

    private static int CountConditions(string where)
    {
        try
        {
            return SearchCondition.Parse(where).Count;
        }
        catch (SearchSyntaxException e)
        {
            string before =
                OutputText.EscapeControlChars(e.Index > ShownChars ? "…" + where[(e.Index - ShownChars)..e.Index] : where[..e.Index]);
            string rest = where[e.Index..];
            string after = OutputText.EscapeControlChars(rest.Length > ShownChars ? rest[..ShownChars] + "…" : rest);
            throw CliException.Usage($"--where: {e.Problem}\n  {before}{after}\n  {new string(' ', before.Length)}^");
        }
    }

    private sealed class Args
    {
        public Argument<string> Topic { get; } = Options.Topic();

        public Argument<string?> Text { get; } = new("text")
        {
            HelpName = "TEXT",
            Description = "Text in the key, the value or a header; not a pattern. Put -- before text that begins with a dash.",
            Arity = ArgumentArity.ZeroOrOne,
        };

        public Option<string[]> Where { get; } = Options.Repeatable("--where", "-w", "CONDITION", "Must hold for a record; see below.");

        public Option<bool> IgnoreCase { get; } = Options.Switch("--ignore-case", "-i", "Match case-insensitively.");

        public RangeOptions Range { get; } = new();

        public Option<long?> Count { get; } = Options.Number("--count", "-n", "N", "Stop after N matches.", 1);

        public Option<string?> Format { get; } = Options.Text("--format", "-f", "FORMAT", "The output format of a record; see below.");

        public Option<string?> Delimiter { get; } =
            Options.Text("--delimiter", "-D", "DELIM", "Written after each record. Default: \\n.");

        public Option<string?> KeyDelimiter { get; } =
            Options.Text("--key-delimiter", "-K", "DELIM", "Write the key and this delimiter before the value.");

        public CsvOutputOptions Csv { get; } = new();
    }
}
