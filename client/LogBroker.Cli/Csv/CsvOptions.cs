using System.CommandLine;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The options of <c>produce -i csv</c>.</summary>
internal sealed class CsvInputOptions
{
    private readonly Option<string?> _separator = CsvSeparator.Option("With -i csv: the cell separator. Default: as in the header.");
    private readonly Option<long?> _headerLine =
        Options.Number("--header-line", null, "N", "With -i csv: the line of the header; lines above it are skipped.", 1);

    private readonly Option<string?> _encoding =
        Options.Text("--encoding", null, "NAME", "With -i csv: the encoding, such as ansi or shift_jis. Default: UTF-8.");

    private readonly Option<string?> _quoting = Options.Choice(
        "--quoting", null, "MODE", "With -i csv: off if a quote is an ordinary character; on; auto (default).", "auto", "on", "off");

    public Option[] All => [_separator, _headerLine, _encoding, _quoting];

    /// <summary>Validates the options, and returns a factory of record sources.</summary>
    /// <exception cref="CliException">An option is invalid.</exception>
    public Func<Stream, IRecordSource> CreateSourceFactory(CommandContext context, RecordTemplate template, string inputName)
    {
        ParseResult given = context.Arguments;
        var dialect = new CsvDialect(
            CsvSeparator.Parse(given.GetValue(_separator)),
            given.GetValue(_headerLine),
            given.GetValue(_quoting) switch { "on" => true, "off" => false, _ => null });
        Encoding? encoding = given.GetValue(_encoding) is { } name ? EncodingOf(name) : null;
        return input => new CsvRecordSource(
            new CsvTextReader(new TextFileInput(input, inputName), encoding, context.Info),
            template,
            dialect,
            context.Info,
            input as FollowedFile);
    }

    /// <summary>Reads <c>--encoding</c>: a name that .NET knows, <c>ansi</c>, or a name such as <c>utf8</c> or <c>cp1250</c>.</summary>
    private static Encoding EncodingOf(string name)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        try
        {
            return name.ToLowerInvariant() switch
            {
                "ansi" => Encoding.GetEncoding(OperatingSystem.IsWindows() ? 0 : 1252),
                ['u', 't', 'f', not '-', ..] => Encoding.GetEncoding(name.Insert(3, "-")),
                ['c', 'p', .. var digits] when ushort.TryParse(digits, out ushort page) && page is 932 or 936 or (>= 949 and <= 1258) =>
                    Encoding.GetEncoding(page),
                _ => Encoding.GetEncoding(name),
            };
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw CliException.Usage(
                $"--encoding: {ShownValue.Of(name)} is not known", "for example utf-8, utf-16, ansi, windows-1250 or shift_jis");
        }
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
