using System.Buffers;
using System.Globalization;
using System.Text;
using CsvHelper;
using CsvHelper.Configuration;

namespace LogBroker.Cli;

/// <summary>Makes rows of CSV in UTF-8. Not thread-safe.</summary>
internal sealed class CsvRowWriter
{
    private readonly StringBuilder _row = new();
    private readonly CsvWriter _csv;
    private readonly bool _isForSpreadsheet;

    /// <param name="separator">The cell separator.</param>
    /// <param name="isForSpreadsheet">
    /// Adds the byte-order mark without which Excel misreads UTF-8, and keeps a spreadsheet from running a cell as a formula.
    /// </param>
    public CsvRowWriter(char separator = ',', bool isForSpreadsheet = false)
    {
        _isForSpreadsheet = isForSpreadsheet;
        _row.Append(isForSpreadsheet ? "\ufeff" : "");
        _csv = new CsvWriter(new StringWriter(_row), new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = separator.ToString(),
            NewLine = isForSpreadsheet ? "\r\n" : "\n",
            WhiteSpaceChars = [],

            // CsvHelper's default quotes only the line end that it writes itself. A spreadsheet may also split at other separators.
            ShouldQuote = cell => cell.Field.AsSpan().ContainsAny('"', '\r', '\n') || cell.Field.AsSpan().Contains(separator)
                || (isForSpreadsheet && cell.Field.AsSpan().ContainsAny(',', ';', '\t')),
        });
    }

    /// <summary>Writes one row.</summary>
    public void Write(IEnumerable<string> cells, IBufferWriter<byte> output)
    {
        foreach (string cell in cells)
        {
            _csv.WriteField(_isForSpreadsheet && IsLikeFormula(cell) ? "'" + cell : cell);
        }

        _csv.NextRecord();
        Encoding.UTF8.GetBytes(_row.ToString(), output);
        _row.Clear();
    }

    private static bool IsLikeFormula(string cell) => cell.AsSpan().TrimStart(" \n") is ['=' or '+' or '-' or '@' or '\t' or '\r', ..]
        && !double.TryParse(cell, NumberStyles.Float | NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out _);
}
