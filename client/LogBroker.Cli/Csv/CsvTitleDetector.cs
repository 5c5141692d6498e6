namespace LogBroker.Cli;

/// <summary>
/// Detects title rows above a CSV header. Rows count as a title only if a row of column names follows them, and the next row has as many
/// cells. When in doubt, the first row is the header, and the caller's row checks catch a wrong guess. Immutable.
/// </summary>
internal sealed class CsvTitleDetector(CsvDialect dialect)
{
    /// <summary>The maximum number of rows examined to find the header and the separator.</summary>
    public const int RowsMax = 20;

    /// <summary>True for a row without content, a comment, and the line that PowerShell's Export-Csv writes first.</summary>
    public static bool IsEmptyOrComment(string row) => !row.AsSpan().ContainsAnyExcept(CsvSeparator.CommonSeparators + " ")
        || row.StartsWith("#TYPE ", StringComparison.Ordinal)
        || (row.StartsWith("# ", StringComparison.Ordinal) && !row.AsSpan().ContainsAny(CsvSeparator.CommonSeparators));

    /// <summary>True for a number or a date, which is seldom the name of a column.</summary>
    public static bool IsNumeric(string cell) => cell.Any(char.IsDigit) && !cell.Any(char.IsLetter);

    /// <summary>Returns the index of the header among the first rows; null if more rows are needed to decide.</summary>
    public int? FindHeader(List<string> rows)
    {
        int[] filled = [.. Enumerable.Range(0, rows.Count).Where(i => !IsEmptyOrComment(rows[i])).Take(RowsMax)];
        for (int i = 1; i < filled.Length; i++)
        {
            bool followsBlankRow = filled[i] > filled[i - 1] + 1;
            string? below = i + 1 < filled.Length ? rows[filled[i + 1]] : null;
            if (IsHeader([.. filled[..i].Select(at => rows[at])], rows[filled[i]], below, followsBlankRow))
            {
                return below is not null ? filled[i] : i == 1 ? null : 0;
            }
        }

        return filled.Length < 2 ? null : 0;
    }

    /// <summary>Tests whether a row is the header. If <paramref name="below"/> is null, tests whether it still could be.</summary>
    private bool IsHeader(string[] above, string row, string? below, bool followsBlankRow)
    {
        char separator = dialect.Separator ?? CsvSeparator.CommonSeparators.MaxBy(c => Cells(row, c).Count);
        List<string> cells = Cells(row, separator);
        List<string>? values = below is null ? null : Cells(below, separator);
        string[] names = [.. cells.Where(c => c.Length > 0)];
        if (names.Length < 2 || names.Any(IsNumeric) || names.Distinct().Count() < names.Length
            || (values is not null && values.Count != cells.Count))
        {
            return false;
        }

        bool hasNumbersBelow = values?.Exists(IsNumeric) ?? true;
        bool isSpaced = CsvSeparator.IsSpaced(row, separator);
        return !CouldBeHeaderOf(above[0], row) && above.All(title =>
        {
            List<string> parts = Cells(title, separator);
            int count = parts.Count(c => c.Length > 0);
            if (count >= names.Length)
            {
                // This row has as many cells as the table, so it could itself be a header with spaces after its separators.
                return !isSpaced && CsvSeparator.IsSpaced(title, separator)
                    && (parts.Count != cells.Count ? hasNumbersBelow || followsBlankRow : hasNumbersBelow && !parts.TrueForAll(IsOneWord));
            }

            bool isPadded = parts.Count - count > 1 || (count == 1 && parts is [_, ""]);
            return followsBlankRow
                || (count == 1 && (hasNumbersBelow || isPadded || (!isSpaced && !IsOneWord(title))))
                || (!isSpaced && CsvSeparator.IsSpaced(title, separator))
                || (hasNumbersBelow && isPadded);
        });
    }

    /// <summary>
    /// True if <paramref name="first"/> has a name for each cell of the row. Column 1 may be unnamed, as pandas' index is.
    /// </summary>
    private bool CouldBeHeaderOf(string first, string row) =>
        (dialect.Separator?.ToString() ?? CsvSeparator.CommonSeparators).Any(separator =>
        Cells(first, separator) is [_, _, ..] names && names.Count == Cells(row, separator).Count && !names.Skip(1).Contains("")
        && !CsvSeparator.IsSpaced(first, separator));

    private static bool IsOneWord(string text) => !text.Contains(' ') && !IsNumeric(text);

    private List<string> Cells(string row, char separator) => CsvSeparator.Cells(row, separator, dialect.HasQuotes);
}
