using System.Globalization;
using System.Text.RegularExpressions;
using CsvHelper;
using CsvHelper.Configuration;
using LogBroker.Protocol;
using static LogBroker.Cli.OffsetFile;

namespace LogBroker.Cli;

/// <summary>
/// Reads offsets from TSV, CSV or aligned columns: those of <c>group export</c> and of Kafka's <c>--export</c>, or the new ones in a plan
/// of <c>group reset</c>. Any other column is refused, because it may hold the offset that was meant.
/// </summary>
internal static partial class OffsetTable
{
    /// <summary>The comma is last, because it also occurs in numbers that a spreadsheet has formatted.</summary>
    private const string Separators = "\t;|,";

    private static readonly string[] ExportColumns = ["topic", "partition", "offset"];
    private static readonly string[] PlanColumns = ["topic", "partition", "before", "after", "records"];

    /// <summary>Kafka's tool writes these for several groups.</summary>
    private static readonly string[] GroupsColumns = ["group", .. ExportColumns];

    /// <exception cref="CliException">A row is malformed, or the rows are those of other groups.</exception>
    public static List<OffsetEntry> Parse(string text, string group)
    {
        List<Row> rows = [.. Lines(text).Select(line => new Row(line.Where, CellsOf(line.Text))).Where(row => row.Width > 0)];
        bool hasGroups = rows.TrueForAll(row => row.Width == GroupsColumns.Length) && rows.Exists(row => NumberOf(row.Cells[1]) is null);
        bool isAboveHeader = rows.Exists(IsHeader);
        string[]? header = null;
        var entries = new List<OffsetEntry>();
        var otherGroups = new SortedSet<string>(StringComparer.Ordinal);
        foreach (Row row in rows)
        {
            if (IsHeader(row))
            {
                header = ColumnsOfHeader(row);
                isAboveHeader = false;
                continue;
            }

            if (isAboveHeader && (row.Width < ExportColumns.Length || NumberOf(row.Cells[1]) is null))
            {
                continue; // a title
            }

            string[] columns = header ?? (hasGroups ? GroupsColumns : ColumnsOfRow(row));
            OffsetEntry entry = EntryOf(row, columns);
            if (columns.Contains("group") && row.Cell(columns, "group") != group)
            {
                otherGroups.Add(row.Cell(columns, "group"));
            }
            else
            {
                entries.Add(entry);
            }
        }

        if (entries.Count == 0 && otherGroups.Count > 0)
        {
            throw CliException.Usage(
                $"--to-file: it has no offsets of group {ShownValue.Of(group)}, only of {ShownValue.Of(string.Join(", ", otherGroups))}",
                "to copy another group's offsets, keep its rows and remove the group's column");
        }

        return entries;
    }

    private static string[] CellsOf(string line)
    {
        if (CsvTitleDetector.IsEmptyOrComment(line) || line.StartsWith("sep=", StringComparison.OrdinalIgnoreCase))
        {
            return [];
        }

        foreach (char separator in Separators.Where(line.Contains))
        {
            using var parser = new CsvParser(new StringReader(line), new CsvConfiguration(CultureInfo.InvariantCulture)
            {
                Delimiter = separator.ToString(),
                TrimOptions = TrimOptions.Trim,
                BadDataFound = null,
            });
            if (parser.Read() && parser.Count >= ExportColumns.Length)
            {
                return [.. parser.Record!.Select(cell => cell.Trim())];
            }
        }

        return Remark().Replace(line, "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
    }

    private static bool IsHeader(Row row) =>
        row.Cells.Contains("topic", StringComparer.OrdinalIgnoreCase) && row.Cells.Contains("partition", StringComparer.OrdinalIgnoreCase);

    private static string[] ColumnsOfHeader(Row row)
    {
        string[] names = [.. row.Cells.Take(row.Width).Select(name => name.ToLowerInvariant())];
        string[] known = names.Contains("after") ? PlanColumns : GroupsColumns;
        if (Array.Find(names, name => name.Length > 0 && (!known.Contains(name) || names.Count(n => n == name) > 1)) is { } extra)
        {
            throw Malformed($"{row.Where} has the extra column {ShownValue.Of(extra)}; remove it");
        }

        return names.Contains("after") || names.Contains("offset") ? names : throw Malformed($"{row.Where} has no column \"offset\"");
    }

    /// <summary>Without a header, a row counts as one of a plan only if its last cell is what the plan has there.</summary>
    private static string[] ColumnsOfRow(Row row)
    {
        if (row.Width == ExportColumns.Length)
        {
            return ExportColumns;
        }

        long? before = NumberOf(row.Cell(PlanColumns, "before"));
        long? after = NumberOf(row.Cell(PlanColumns, "after"));
        bool isPlan = row.Width switch
        {
            4 => before == -1 || (after == -1 && row.Cells.Length > row.Width),
            5 => after - before is { } records && NumberOf(row.Cells[4]) == records,
            _ => false,
        };
        if (isPlan)
        {
            return PlanColumns;
        }

        string why = row.Width == PlanColumns.Length ? ", and the last is not the fourth minus the third, as in a plan" : "";
        throw Malformed($"{row.Where} has {HumanSize.Counted(row.Width, "column")} instead of {ExportColumns.Length}{why}");
    }

    private static OffsetEntry EntryOf(Row row, string[] columns)
    {
        if (row.Cells.Where((cell, i) => cell.Length > 0 && (i >= columns.Length || columns[i].Length == 0)).FirstOrDefault() is { } extra)
        {
            throw Malformed($"{row.Where} has {ShownValue.Of(extra)} in a column without a name; remove it");
        }

        string partitionText = row.Cell(columns, "partition");
        if (NumberOf(partitionText) is not (>= 0 and <= int.MaxValue and long partition))
        {
            throw Malformed($"{row.Where}: the partition is {ShownValue.Of(partitionText)}, not a number from 0 to {int.MaxValue}");
        }

        bool isPlan = columns.Contains("after");
        string offsetText = row.Cell(columns, isPlan ? "after" : "offset");
        long offset = (isPlan && offsetText == "-" ? -1 : NumberOf(offsetText))
            ?? throw Malformed($"{row.Where}: the offset is {ShownValue.Of(offsetText)}, not a whole number in plain digits");

        // --spreadsheet writes ' before a name that begins with -, and TSV escapes the 0 of one that begins with 0x.
        string topic = row.Cell(columns, "topic").TrimStart('\'').Replace("\\x30", "0", StringComparison.Ordinal);
        return new OffsetEntry(row.Where, new TopicPartition(topic, (int)partition), offset);
    }

    private static long? NumberOf(string cell) =>
        long.TryParse(cell.TrimStart('\''), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>Matches the remark that a plan's table has after an offset.</summary>
    [GeneratedRegex(@"\(log start; \d+ is deleted\)")]
    private static partial Regex Remark();

    private sealed record Row(string Where, string[] Cells)
    {
        /// <summary>The number of cells, without empty ones at the end.</summary>
        public int Width { get; } = Array.FindLastIndex(Cells, cell => cell.Length > 0) + 1;

        public string Cell(string[] columns, string name) => Cells.ElementAtOrDefault(Array.IndexOf(columns, name)) ?? "";
    }
}
