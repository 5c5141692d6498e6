namespace LogBroker.Cli;

/// <summary>The header that the rows of a followed file are read by. It outlives the file: few writers repeat it after rotation.</summary>
/// <param name="Row">As it stood there.</param>
/// <param name="Separator">What stands between cells.</param>
/// <param name="IsInherited">True when it stood in an earlier file.</param>
internal sealed record CsvHeader(string Row, char Separator, bool IsInherited)
{
    /// <summary>True when a row has most of the names, in any order and with any usual separator: it is a header too.</summary>
    public bool IsLike(string row)
    {
        HashSet<string> names = Words(Row);
        return 2 * Words(row).Count(names.Contains) > names.Count;
    }

    /// <summary>True when a row has as many cells, and text behind the first of them, which a title has not.</summary>
    public bool Fits(string row) =>
        CsvSeparator.Unquoted(row).AsSpan().Count(Separator) == CsvSeparator.Unquoted(Row).AsSpan().Count(Separator)
        && row.TrimEnd(Separator).Contains(Separator);

    private HashSet<string> Words(string row) =>
        [.. row.Split([.. CsvSeparator.Usual, Separator, '"'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];
}
