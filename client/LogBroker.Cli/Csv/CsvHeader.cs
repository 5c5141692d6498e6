namespace LogBroker.Cli;

/// <summary>The CSV header of a file read with <c>--follow</c>. It is kept after rotation, because few writers repeat it.</summary>
/// <param name="Row">The raw header row.</param>
/// <param name="Separator">The cell separator.</param>
/// <param name="IsInherited">True when it came from an earlier file.</param>
internal sealed record CsvHeader(string Row, char Separator, bool IsInherited)
{
    /// <summary>True if a row is a header too: it has most of this header's names, in any order and with any usual separator.</summary>
    public bool IsSimilarHeader(string row)
    {
        HashSet<string> names = Words(Row);
        return 2 * Words(row).Count(names.Contains) > names.Count;
    }

    /// <summary>True when a row has as many cells as the header, and text after the first cell, unlike a title.</summary>
    public bool FitsDataRow(string row) =>
        CsvSeparator.Unquoted(row).AsSpan().Count(Separator) == CsvSeparator.Unquoted(Row).AsSpan().Count(Separator)
        && row.TrimEnd(Separator).Contains(Separator);

    private HashSet<string> Words(string row) =>
        [.. row.Split(
            [.. CsvSeparator.CommonSeparators, Separator, '"'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];
}
