using System.Buffers;
using System.Globalization;
using System.Text.Json;
using CsvHelper;
using CsvHelper.Configuration;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Turns each CSV row into a JSON object keyed by the header's names. Every cell is a string, because 007 and 1.234 may not be numbers.
/// Skips empty rows and repeated headers. With <c>--follow</c>, a file without a header uses that of the file it replaced.
/// </summary>
internal sealed class CsvRecordSource(
    CsvTextReader text, RecordTemplate template, CsvDialect dialect, Action<string> note, FollowedFile? followed = null) : IRecordSource
{
    private const string TitleHint = "if there is a title above the header, give the header's line with --header-line N";
    private const string QuotingHint = "if the file does not quote its cells, add --quoting off";

    private readonly ArrayBufferWriter<byte> _value = new();
    private readonly Utf8JsonWriter _json = new(Stream.Null, RecordJson.Options);
    private CsvParser? _parser;
    private CsvHeader? _activeHeader;
    private string[] _header = [];
    private JsonEncodedText[] _names = [];
    private long _linesAbove;
    private long _line;
    private bool _isSeparatorUnknown;
    private bool _hasBadQuote;
    private bool _hasRows;
    private bool _hasWarnedOfTotals;

    public long BytesRead => text.BytesRead;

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
            _parser = null; // the parser is stuck in the middle of that row
            throw InputError(message, "is a quote not closed?");
        }
    }

    private async ValueTask<ProducerRecord?> NextRecordAsync(CsvParser parser)
    {
        while (await NextRowAsync(parser).ConfigureAwait(false) is { } cells)
        {
            if (!Array.TrueForAll(cells, string.IsNullOrWhiteSpace) && cells is not [[CsvTextReader.CtrlZ]] && !IsRepeatedHeader(cells))
            {
                CheckWidth(cells, parser);
                WarnOfReportRow(cells);
                _hasRows = true;

                // A bare `null` would become an empty key or value.
                ReadOnlyMemory<byte>? none = null;
                return new ProducerRecord(template.Key is { } key ? key : none, template.IsTombstone ? none : ToJsonObject(cells))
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
        if (_activeHeader is not null)
        {
            return await StartParserAsync(_activeHeader, null).ConfigureAwait(false);
        }

        CsvHeader? inherited = followed?.Header;
        char? chosen = dialect.Separator;
        long headerLine = dialect.HeaderLine ?? 1;
        string? row;
        for (; (row = await text.ReadRowAsync(dialect.HasQuotes).ConfigureAwait(false)) is not null; _linesAbove += LinesOf(row))
        {
            if (row.StartsWith("sep=", StringComparison.OrdinalIgnoreCase) && row.Length == 5)
            {
                chosen ??= row[4]; // Excel's convention
            }
            else if ((_linesAbove + 1 >= headerLine || inherited?.FitsDataRow(row) == true) && !CsvTitleDetector.IsEmptyOrComment(row))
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

        if (row.StartsWith($"\u001f{CsvTextReader.Undecodable}", StringComparison.Ordinal))
        {
            throw CliException.Usage("the input is compressed with gzip", GzipInput.PipeHint);
        }

        (row, string[] below) = await SkipTitleAsync(row, new CsvTitleDetector(dialect with { Separator = chosen })).ConfigureAwait(false);
        if (row.Contains('\0'))
        {
            long line = _linesAbove + 1;
            _linesAbove += LinesOf(row);
            throw InputError(
                $"line {line} has NUL bytes, as UTF-16 without a byte-order mark does",
                $"add --encoding utf-16 or utf-16be, or save {text.InputName} as CSV UTF-8");
        }

        if (inherited?.IsSimilarHeader(row) == false)
        {
            return await StartParserAsync(inherited, row).ConfigureAwait(false);
        }

        chosen ??= CsvSeparator.Detect(row, below, dialect.HasQuotes);
        _isSeparatorUnknown = chosen is null;
        _linesAbove += LinesOf(row);
        return await StartParserAsync(new CsvHeader(row, chosen ?? ',', IsInherited: false), null).ConfigureAwait(false);
    }

    /// <summary>Skips title rows above the header. Returns the header, and some rows below it.</summary>
    private async ValueTask<(string Header, string[] Below)> SkipTitleAsync(string first, CsvTitleDetector title)
    {
        int? Find(List<string> next)
        {
            if (dialect.HeaderLine is null)
            {
                return title.FindHeader([first, .. next]);
            }

            return next.TrueForAll(CsvTitleDetector.IsEmptyOrComment) ? null : 0;
        }

        // In a rotated file the first row may be a record, which must be sent without waiting for another row.
        CsvHeader? inherited = followed?.Header;
        List<string> rows = await text.PeekRowsAsync(dialect.HasQuotes, next => inherited is not null || Find(next) is not null)
            .ConfigureAwait(false);
        int skipped = Find(rows) is > 0 and int found && inherited?.IsSimilarHeader(rows[found - 1]) != false ? found : 0;
        string header = first;
        for (int i = 0; i < skipped; i++)
        {
            _linesAbove += LinesOf(header);
            header = (await text.ReadRowAsync(dialect.HasQuotes).ConfigureAwait(false))!;
        }

        if (skipped > 0)
        {
            note($"the header is in line {_linesAbove + 1}, below the title {ShownValue.Of(first)}; --header-line names another line");
        }

        return (header, [.. rows.Skip(skipped).Where(row => !CsvTitleDetector.IsEmptyOrComment(row)).Take(CsvTitleDetector.RowsMax)]);
    }

    private static int LinesOf(string row) => 1 + row.Count(c => c == '\n');

    /// <summary>Starts a parser with a header, and with the next row if that was already read.</summary>
    private async ValueTask<CsvParser> StartParserAsync(CsvHeader header, string? row)
    {
        _linesAbove -= LinesOf(header.Row); // the parser counts these lines again
        text.PushBack(row is null ? header.Row : $"{header.Row}\n{row}");
        _parser = new CsvParser(text, new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = header.Separator.ToString(),
            Mode = dialect.HasQuotes ? CsvMode.RFC4180 : CsvMode.NoEscape,
            IgnoreBlankLines = false,
            TrimOptions = CsvSeparator.IsSpaced(header.Row, header.Separator) ? TrimOptions.Trim : TrimOptions.None,
            WhiteSpaceChars = header.Separator == ' ' ? [] : [' '],
            BufferSize = 32 * 1024,

            // As in spreadsheets, a quote inside a cell that is not quoted is an ordinary character: 5" disk.
            BadDataFound = bad => _hasBadQuote |= bad.Field.StartsWith('"'),
        });
        SetHeader((await NextRowAsync(_parser).ConfigureAwait(false))!);
        _activeHeader = header;
        followed?.Header = header;
        return _parser;
    }

    private void SetHeader(string[] cells)
    {
        _header = [.. cells.Select(c => c.Trim())];
        string[] names = [.. _header.Select((name, i) => name.Length > 0 ? name : $"column{i + 1}")];
        if (_header.Length > 2 && _header.Count(name => name.Length > 0) == 1)
        {
            throw CliException.Usage($"line {_line} names only one of its {_header.Length} columns", TitleHint);
        }

        if (names.CountBy(name => name).FirstOrDefault(n => n.Value > 1).Key is { } duplicate)
        {
            throw CliException.Usage(
                $"the header in line {_line} has the column {ShownValue.Of(duplicate)} twice", "the first row must name each column once");
        }

        if (dialect.HeaderLine is null && _activeHeader is null && Array.Find(names, CsvTitleDetector.IsNumeric) is { } number)
        {
            note($"warning: line {_line} is the header, although it has {ShownValue.Of(number)}; --header-line {_line} confirms it");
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
        if (Array.Exists(cells, static c => c.Contains(CsvTextReader.Undecodable)))
        {
            throw InputError(
                $"line {_line} has bytes that are not valid in this encoding",
                $"Excel's plain CSV is not UTF-8: add --encoding windows-1252, or save {text.InputName} as CSV UTF-8");
        }

        if (_hasBadQuote)
        {
            throw InputError(
                $"line {_line} has a cell whose quotes do not match", "a quote inside quotes is written twice: \"\"; " + QuotingHint);
        }

        long lastLine = _linesAbove + parser.RawRow;
        return lastLine > _line && dialect.Quoting is null && IsRowInEachLine(parser)
            ? throw InputError(
                $"a quote in line {_line} makes one row of the lines up to {lastLine}, but each of them is a whole row by itself",
                QuotingHint + "; if it is one row, add --quoting on")
            : cells;
    }

    /// <summary>Databases export tab- and pipe-separated cells unquoted, so a cell's leading quote may be part of its text.</summary>
    private bool IsRowInEachLine(CsvParser parser)
    {
        if (parser.Delimiter is not [not (',' or ';')] || _header.Length <= 1)
        {
            return false;
        }

        char separator = parser.Delimiter[0];
        string[] lines = parser.RawRecord.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        return lines.Length > 1 && Array.TrueForAll(lines, line => line.AsSpan().Count(separator) == _header.Length - 1);
    }

    /// <summary>Warns of a row of totals or units, as exported reports have. It could be data, so it is still produced.</summary>
    private void WarnOfReportRow(string[] cells)
    {
        bool isTotal = cells[0].AsSpan().TrimEnd("s: ").EndsWith("total", StringComparison.OrdinalIgnoreCase) && cells.Contains("");
        bool isUnits = !_hasRows && cells[0].Length == 0 && Array.TrueForAll(cells, static c => c.Length <= 6 && !c.Any(char.IsDigit));
        if (isUnits || (isTotal && !_hasWarnedOfTotals))
        {
            _hasWarnedOfTotals |= isTotal;
            note($"warning: line {_line} looks like a row of {(isTotal ? "totals" : "units")}, and becomes a record like the others");
        }
    }

    private bool IsRepeatedHeader(string[] cells)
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
        bool mayHaveOtherSeparator = _isSeparatorUnknown && !_hasRows && parser.RawRecord is [not '"', ..];
        int at = mayHaveOtherSeparator ? parser.RawRecord.AsSpan().IndexOfAny(";\t|") : -1;
        if (at >= 0)
        {
            string other = CsvSeparator.Shown(parser.RawRecord[at]);
            throw InputError($"the header has one column, but line {_line} has {other}", TitleHint + "; for one column add --separator ,");
        }

        // One unnamed column is common: it holds the row numbers.
        int unnamed = _hasRows ? 0 : cells.Zip(_header).Count(c => c.First.Length > 0 && c.Second.Length == 0);
        if (unnamed > 1)
        {
            throw InputError($"line {_line} has values in {unnamed} columns that the header does not name", TitleHint);
        }

        bool lacksCells = cells.Length < _header.Length && _header.AsSpan(cells.Length).ContainsAnyExcept("");
        if (lacksCells || (cells.Length > _header.Length && cells.AsSpan(_header.Length).ContainsAnyExcept("")))
        {
            throw InputError(
                $"line {_line} has {HumanSize.Counted(cells.Length, "cell")}, the header has {_header.Length}",
                cells is ["```"] ? "it is the code fence of Markdown: delete it"
                : lacksCells && dialect.HasQuotes && parser.RawRecord.Contains('"') ? "is the row truncated? " + QuotingHint
                : $"a cell with {CsvSeparator.Shown(parser.Delimiter[0])} in it needs quotes" + (_hasRows ? "" : "; " + TitleHint));
        }
    }

    /// <summary>Creates an error that affects only one record if the header is known, and otherwise the whole file.</summary>
    private CliException InputError(string message, string hint) =>
        _activeHeader is not null || (_parser is null && followed?.Header is not null)
            ? CliException.BadRecord(message, hint)
            : CliException.Usage(message, hint);

    private ReadOnlyMemory<byte> ToJsonObject(string[] cells)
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
