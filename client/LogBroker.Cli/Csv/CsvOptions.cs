using System.CommandLine;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The options of <c>produce -i csv</c>.</summary>
internal sealed class CsvInputOptions
{
    private readonly Option<string?> _separator = CsvSeparator.Option("With -i csv: what stands between cells. Default: as in the header.");
    private readonly Option<long?> _headerLine =
        Options.Number("--header-line", null, "N", "With -i csv: the line of the header; what stands above it is left out.", 1);

    private readonly Option<string?> _encoding =
        Options.Text("--encoding", null, "NAME", "With -i csv: such as windows-1252. Default: UTF-8 or UTF-16.");

    /// <summary>All of them.</summary>
    public Option[] All => [_separator, _headerLine, _encoding];

    /// <summary>Checks them, and returns what reads an input by them.</summary>
    /// <exception cref="CliException">One is wrong.</exception>
    public Func<Stream, IRecordSource> Reader(CommandContext context, RecordTemplate template)
    {
        char? separator = CsvSeparator.Parse(context.Arguments.GetValue(_separator));
        Encoding? encoding = context.Arguments.GetValue(_encoding) is { } name ? EncodingOf(name) : null;
        return input => new CsvRecordSource(
            new CsvText(encoding is null ? new SavedInput(input, isJson: true, keepsReturns: true) : input, encoding ?? Encoding.UTF8),
            template,
            separator,
            context.Arguments.GetValue(_headerLine) ?? 1,
            input as FollowedFile);
    }

    private static Encoding EncodingOf(string name)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        try
        {
            return Encoding.GetEncoding(name);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw CliException.Usage($"--encoding: {ShownValue.Of(name)} is not known", "for example windows-1252, shift_jis or utf-16");
        }
    }
}

/// <summary>The options of <c>consume -o csv</c>.</summary>
internal sealed class CsvOutputOptions
{
    private readonly Option<string?> _columns = Options.Text(
        "--columns", null, "FIELD,…", "With -o csv: fields of JSON values; '*' for the first record's; also %t %p %o %d %T %k %v %h.");

    private readonly Option<string?> _separator = CsvSeparator.Option("With -o csv: what stands between cells. Default: a comma.");
    private readonly Option<bool> _spreadsheet = Options.Switch(
        "--spreadsheet", null, "With -o csv: a byte-order mark, \\r\\n, and ' in front of what would be taken for a formula.");

    /// <summary>All of them.</summary>
    public Option[] All => [_columns, _separator, _spreadsheet];

    /// <summary>What writes records by them; null when the output is no CSV.</summary>
    /// <exception cref="CliException">One is wrong, or is given without <c>-o csv</c>.</exception>
    public RecordSink? Sink(CommandContext context)
    {
        ParseResult given = context.Arguments;
        if (context.Format != OutputFormat.Csv)
        {
            Options.Refuse(given, All, "needs -o csv");
            return null;
        }

        return new CsvRecordSink(
            context, given.GetValue(_columns), CsvSeparator.Parse(given.GetValue(_separator)) ?? ',', given.GetValue(_spreadsheet));
    }
}
