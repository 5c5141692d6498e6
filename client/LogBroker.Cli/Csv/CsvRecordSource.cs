using System.Buffers;
using System.Globalization;
using System.Text.Json;
using CsvHelper;
using CsvHelper.Configuration;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// One record per row of CSV: a JSON object with the names of the header. Every cell is a string, because 007 and 1.234 are not known to
/// be numbers. Empty rows are left out, and so is the header where it comes again. A followed file without a header is read by that of
/// the file before it.
/// </summary>
internal sealed class CsvRecordSource(
    CsvText text, RecordTemplate template, char? separator, long headerLine, FollowedFile? followed = null) : IRecordSource
{
    private const string TitleHint = "if a title stands above the header, --header-line N says where the header is";

    private readonly ArrayBufferWriter<byte> _value = new();
    private readonly Utf8JsonWriter _json = new(Stream.Null, RecordJson.Options);
    private CsvParser? _parser;
    private CsvHeader? _inUse;
    private string[] _header = [];
    private JsonEncodedText[] _names = [];
    private long _linesAbove;
    private long _line;
    private bool _isSeparatorUnknown;
    private bool _hasBadQuote;
    private bool _hasRows;

    /// <inheritdoc/>
    public long BytesRead => text.BytesRead;

    /// <inheritdoc/>
    public async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct)
    {
        text.Cancellation = ct;
        try
        {
            return (_parser ?? await BeginAsync().ConfigureAwait(false)) is { } parser
                ? await NextRecordAsync(parser).ConfigureAwait(false)
                : null;
        }
        catch (InvalidDataException e)
        {
            string message = $"the row in line {(_parser is null ? _linesAbove + 1 : _line)} {e.Message}";
            _linesAbove += _parser?.RawRow ?? 1;
            _parser = null; // it is in the middle of that row
            throw Fault(message, "is a quote not closed?");
        }
    }

    private async ValueTask<ProducerRecord?> NextRecordAsync(CsvParser parser)
    {
        while (await NextRowAsync(parser).ConfigureAwait(false) is { } cells)
        {
            if (!Array.TrueForAll(cells, string.IsNullOrWhiteSpace) && !IsHeaderAgain(cells))
            {
                CheckWidth(cells, parser);
                _hasRows = true;

                // A bare `null` would become an empty key or value.
                ReadOnlyMemory<byte>? none = null;
                return new ProducerRecord(template.Key is { } key ? key : none, template.IsTombstone ? none : Object(cells))
                {
                    Partition = template.Partition,
                    Headers = template.Headers,
                };
            }
        }

        return null;
    }

    /// <summary>Reads up to the header; null when there is none.</summary>
    private async ValueTask<CsvParser?> BeginAsync()
    {
        if (_inUse is not null)
        {
            return await ParseBelowAsync(_inUse, null).ConfigureAwait(false);
        }

        CsvHeader? inherited = followed?.Header;
        char? chosen = separator;
        string? row;
        for (; (row = await text.TakeRowAsync().ConfigureAwait(false)) is not null; _linesAbove += 1 + row.Count(c => c == '\n'))
        {
            if (row.StartsWith("sep=", StringComparison.OrdinalIgnoreCase) && row.Length == 5)
            {
                chosen ??= row[4]; // how Excel is told
            }
            else if ((_linesAbove + 1 >= headerLine || inherited?.Fits(row) == true) && !IsEmptyOrRemark(row))
            {
                break;
            }
        }

        if (row is null)
        {
            return headerLine == 1 || followed is not null
                ? null
                : throw CliException.Usage($"--header-line {headerLine}: the input has {_linesAbove} lines");
        }

        if (row.StartsWith("PK\u0003\u0004", StringComparison.Ordinal))
        {
            throw CliException.Usage("the input is a workbook or a zip file, not CSV", "save it as CSV UTF-8");
        }

        if (inherited?.IsLike(row) == false)
        {
            return await ParseBelowAsync(inherited, row).ConfigureAwait(false);
        }

        chosen ??= CsvSeparator.Of(row);
        _isSeparatorUnknown = chosen is null;
        _linesAbove += 1 + row.Count(c => c == '\n');
        return await ParseBelowAsync(new CsvHeader(row, chosen ?? ',', IsInherited: false), null).ConfigureAwait(false);
    }

    /// <summary>Begins a parser with a header, and with the row below it when that is taken already.</summary>
    private async ValueTask<CsvParser> ParseBelowAsync(CsvHeader header, string? row)
    {
        _linesAbove -= 1 + header.Row.Count(c => c == '\n'); // the parser counts these lines again
        text.Return(row is null ? header.Row : $"{header.Row}\n{row}");
        _parser = new CsvParser(text, new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = header.Separator.ToString(),
            IgnoreBlankLines = false,
            TrimOptions = IsSpaced(header.Row, header.Separator) ? TrimOptions.Trim : TrimOptions.None,
            WhiteSpaceChars = header.Separator == ' ' ? [] : [' '],
            BufferSize = 32 * 1024,

            // As in spreadsheets, a quote inside a cell that is not quoted is a character like others: 5" disk.
            BadDataFound = bad => _hasBadQuote |= bad.Field.StartsWith('"'),
        });
        TakeHeader((await NextRowAsync(_parser).ConfigureAwait(false))!);
        _inUse = header;
        followed?.Header = header;
        return _parser;
    }

    private static bool IsEmptyOrRemark(string row) => !row.AsSpan().ContainsAnyExcept(CsvSeparator.Usual + " ")
        || (row.StartsWith("# ", StringComparison.Ordinal) && !row.AsSpan().ContainsAny(CsvSeparator.Usual));

    /// <summary>A header such as <c>id, name</c> shows that spaces around cells are for the eye.</summary>
    private static bool IsSpaced(string header, char separator) =>
        header.Split(separator) is [_, _, ..] names && names.Skip(1).All(name => name.StartsWith(' '));

    private void TakeHeader(string[] cells)
    {
        _header = [.. cells.Select(c => c.Trim())];
        string[] names = [.. _header.Select((name, i) => name.Length > 0 ? name : $"column{i + 1}")];
        if (_header.Length > 2 && _header.Count(name => name.Length > 0) == 1)
        {
            throw CliException.Usage($"line {_line} names only one of its {_header.Length} columns", TitleHint);
        }

        if (names.CountBy(name => name).FirstOrDefault(n => n.Value > 1).Key is { } twice)
        {
            throw CliException.Usage(
                $"the header in line {_line} has the column {ShownValue.Of(twice)} twice", "the first row must name each column once");
        }

        _names = [.. names.Select(name => JsonEncodedText.Encode(name, RecordJson.Options.Encoder))];
    }

    private async ValueTask<string[]?> NextRowAsync(CsvParser parser)
    {
        _line = _linesAbove + parser.RawRow + 1;
        _hasBadQuote = false;
        text.BeginRow(parser.CharCount);
        if (!await parser.ReadAsync().ConfigureAwait(false))
        {
            return null;
        }

        string[] cells = parser.Record ?? [];
        if (Array.Exists(cells, static c => c.Contains(CsvText.Undecodable)))
        {
            throw Fault(
                $"line {_line} has bytes that are no text in this encoding",
                "Excel's plain CSV is not UTF-8: add --encoding windows-1252, or save it as CSV UTF-8");
        }

        return _hasBadQuote
            ? throw Fault($"line {_line} has a cell whose quotes do not match", "a quote inside quotes is written twice: \"\"")
            : cells;
    }

    private bool IsHeaderAgain(string[] cells)
    {
        bool isSame = cells.Length == _header.Length && cells.Length > 1;
        for (int i = 0; isSame && i < cells.Length; i++)
        {
            isSame = cells[i].AsSpan().Trim("\ufeff\" ").SequenceEqual(_header[i]);
        }

        return isSame;
    }

    private void CheckWidth(string[] cells, CsvParser parser)
    {
        if (_isSeparatorUnknown && !_hasRows && parser.RawRecord is [not '"', ..] row && row.AsSpan().IndexOfAny(";\t|") is >= 0 and var at)
        {
            string other = CsvSeparator.Shown(row[at]);
            throw Fault($"the header has one column, but line {_line} has {other}", TitleHint + "; for one column add --separator ,");
        }

        // One column without a name is usual: the numbers of the rows.
        if (!_hasRows && cells.Zip(_header).Count(c => c.First.Length > 0 && c.Second.Length == 0) is > 1 and var unnamed)
        {
            throw Fault($"line {_line} has values in {unnamed} columns that the header does not name", TitleHint);
        }

        bool lacksCells = cells.Length < _header.Length && _header.AsSpan(cells.Length).ContainsAnyExcept("");
        if (lacksCells || (cells.Length > _header.Length && cells.AsSpan(_header.Length).ContainsAnyExcept("")))
        {
            throw Fault(
                $"line {_line} has {HumanSize.Counted(cells.Length, "cell")}, the header has {_header.Length}",
                $"a cell with {CsvSeparator.Shown(parser.Delimiter[0])} in it needs quotes" + (_hasRows ? "" : "; " + TitleHint));
        }
    }

    /// <summary>What is wrong in the header is wrong with the whole file.</summary>
    private CliException Fault(string message, string hint) =>
        _inUse is not null || (_parser is null && followed?.Header is not null)
            ? CliException.BadRecord(message, hint)
            : CliException.Usage(message, hint);

    private ReadOnlyMemory<byte> Object(string[] cells)
    {
        _value.ResetWrittenCount();
        _json.Reset(_value);
        _json.WriteStartObject();
        for (int i = 0; i < Math.Min(cells.Length, _header.Length); i++)
        {
            if (_header[i].Length > 0 || cells[i].Length > 0)
            {
                _json.WriteString(_names[i], cells[i]);
            }
        }

        _json.WriteEndObject();
        _json.Flush();
        return _value.WrittenMemory;
    }
}
