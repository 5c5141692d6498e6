namespace LogBroker.Cli;

/// <summary>One list on the <c>top</c> screen, with its sort order and scroll position.</summary>
/// <param name="noun">The plural noun for its rows.</param>
/// <param name="titles">The column titles; the first is the name.</param>
/// <param name="sortedBy">The initial sort column.</param>
internal sealed class TopPane(string noun, string[] titles, int sortedBy)
{
    private const int Gap = 2;
    private const int NameColumnsMin = 12;

    /// <summary>Leaves space for numbers to grow, so that the columns do not move with every sample.</summary>
    private const int ColumnsMin = 9;

    private static readonly Comparer<object?> Order = Comparer<object?>.Create(
        (a, b) => a is string text ? string.CompareOrdinal(text, (string?)b) : Comparer<object?>.Default.Compare(a, b));

    private int _sortedBy = sortedBy;
    private bool _isReversed;
    private int _firstRow;
    private int _rowsShown = 1;

    /// <summary>Handles the sort and scroll keys, and ignores others.</summary>
    public void Press(ConsoleKeyInfo key)
    {
        int step = key switch
        {
            { Key: ConsoleKey.RightArrow } or { KeyChar: 's' or '>' } => 1,
            { Key: ConsoleKey.LeftArrow } or { KeyChar: '<' } => titles.Length - 1,
            _ => 0,
        };
        _sortedBy = (_sortedBy + step) % titles.Length;
        _isReversed = step == 0 && _isReversed != (key.KeyChar == 'r');
        _firstRow = key.Key switch
        {
            ConsoleKey.DownArrow or ConsoleKey.J => _firstRow + 1,
            ConsoleKey.UpArrow or ConsoleKey.K => _firstRow - 1,
            ConsoleKey.PageDown => _firstRow + _rowsShown,
            ConsoleKey.PageUp => _firstRow - _rowsShown,
            ConsoleKey.End => int.MaxValue / 2,
            _ => key.Key == ConsoleKey.Home || step != 0 || key.KeyChar == 'r' ? 0 : _firstRow,
        };
    }

    /// <summary>Sorts the rows: amounts descending, names ascending, unknown values last.</summary>
    public OutputRecord[] Sorted(OutputRecord[] rows)
    {
        IOrderedEnumerable<OutputRecord> known = rows.OrderBy(r => ValueOf(r, _sortedBy) is null);
        Func<OutputRecord, object?> value = row => ValueOf(row, _sortedBy);
        return [.. (Descends(rows) ? known.ThenByDescending(value, Order) : known.ThenBy(value, Order)).ThenBy(r => ValueOf(r, 0), Order)];
    }

    /// <summary>The header, and at most <paramref name="height"/> lines below it. Columns that do not fit are omitted.</summary>
    public List<string> Lines(OutputRecord[] rows, string? failure, int width, int height)
    {
        _rowsShown = Math.Max(1, rows.Length > height && height > 1 ? height - 1 : height);
        _firstRow = Math.Clamp(_firstRow, 0, Math.Max(0, rows.Length - _rowsShown));
        string[][] cells =
        [
            [.. titles.Select((title, i) => i == _sortedBy ? title + (Descends(rows) ? '▼' : '▲') : title)],
            .. Sorted(rows).Skip(_firstRow).Take(_rowsShown)
                .Select(r => r.Select(f => OutputText.EscapeControlChars(f.Human ?? OutputText.Plain(f.Value))).ToArray()),
        ];
        int[] widths = [.. titles.Select((title, i) => cells.Select(c => c[i].Length).Append(title.Length + 1).Append(ColumnsMin).Max())];
        int others = widths.Skip(1).Sum(w => w + Gap);
        widths[0] = Math.Min(Math.Max(widths[0], NameColumnsMin), Math.Max(NameColumnsMin, Math.Max(width / 3, width - others)));
        List<string> lines = [.. cells.Select(row => Line(row, widths, rows, width))];
        if (rows.Length == 0)
        {
            lines.Add(failure is null ? $"no {noun}" : OutputText.EscapeControlChars(failure));
        }
        else if (rows.Length > _rowsShown && height > 1)
        {
            lines.Add($"{noun} {_firstRow + 1} to {_firstRow + _rowsShown} of {HumanSize.Count(rows.Length)}");
        }

        return lines;
    }

    private static object? ValueOf(OutputRecord row, int column) => row.ElementAt(column).Value;

    private static bool IsAmount(OutputRecord[] rows, int column) =>
        column > 0 && (rows.Length == 0 || ValueOf(rows[0], column) is not string);

    private static string Line(string[] cells, int[] widths, OutputRecord[] rows, int width)
    {
        string line = TopScreen.Truncate(cells[0], widths[0]).PadRight(widths[0]);
        for (int i = 1; i < cells.Length && line.Length + Gap + widths[i] <= width; i++)
        {
            line += new string(' ', Gap) + (IsAmount(rows, i) ? cells[i].PadLeft(widths[i]) : cells[i].PadRight(widths[i]));
        }

        return line;
    }

    private bool Descends(OutputRecord[] rows) => IsAmount(rows, _sortedBy) != _isReversed;
}
