using System.CommandLine;
using System.Text;

namespace LogBroker.Cli;

/// <summary>The options of <c>produce -i csv</c>.</summary>
internal sealed class CsvInputOptions
{
    private readonly Option<string?> _separator = CsvSeparator.Option("With -i csv: the cell separator. Default: as in the header.");
    private readonly Option<long?> _headerLine =
        Options.Number("--header-line", null, "N", "With -i csv: the line of the header; lines above it are skipped.", 1);

    private readonly Option<string?> _encoding =
        Options.Text("--encoding", null, "NAME", "With -i csv: the encoding, such as ansi or shift_jis. Default: UTF-8 or UTF-16.");

    private readonly Option<string?> _quoting = Options.Choice(
        "--quoting", null, "MODE", "With -i csv: off if a quote is an ordinary character; on; auto (default).", "auto", "on", "off");

    public Option[] All => [_separator, _headerLine, _encoding, _quoting];

    /// <summary>Validates the options, and returns a factory of record sources.</summary>
    /// <exception cref="CliException">An option is invalid.</exception>
    public Func<Stream, IRecordSource> CreateSourceFactory(CommandContext context, RecordTemplate template)
    {
        ParseResult given = context.Arguments;
        var dialect = new CsvDialect(
            CsvSeparator.Parse(given.GetValue(_separator)),
            given.GetValue(_headerLine),
            given.GetValue(_quoting) switch { "on" => true, "off" => false, _ => null });
        Encoding? encoding = given.GetValue(_encoding) is { } name ? CsvDecoder.EncodingOf(name) : null;
        return input => new CsvRecordSource(
            new CsvTextReader(
                encoding is null ? new TextFileInput(input, isJson: true, keepsCr: true) : input,
                new CsvDecoder(encoding ?? Encoding.UTF8, context.Info)),
            template,
            dialect,
            context.Info,
            input as FollowedFile);
    }
}

/// <summary>The options of <c>consume</c> and <c>search</c> with <c>-o csv</c>.</summary>
internal sealed class CsvOutputOptions
{
    private readonly Option<string?> _columns = Options.Text(
        "--columns", null, "FIELD,…", "With -o csv: fields of JSON values; '*' for the first record's; also %t %p %o %d %T %k %v %h.");

    private readonly Option<string?> _separator = CsvSeparator.Option("With -o csv: the cell separator. Default: a comma.");

    public Option[] All => [_columns, _separator];

    /// <summary>Creates the record sink; null when the output is not CSV.</summary>
    /// <exception cref="CliException">An option is invalid, or is given without <c>-o csv</c>.</exception>
    public RecordSink? Sink(CommandContext context)
    {
        ParseResult given = context.Arguments;
        if (context.Format != OutputFormat.Csv)
        {
            Options.RejectIfGiven(given, All, "needs -o csv");
            return null;
        }

        return new CsvRecordSink(context, given.GetValue(_columns), CsvSeparator.Parse(given.GetValue(_separator)) ?? ',');
    }
}
