using System.CommandLine;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Parses and detects the CSV cell separator.</summary>
internal static class CsvSeparator
{
    /// <summary>The separators that spreadsheets and databases write.</summary>
    public const string CommonSeparators = ",;\t|";

    /// <summary><c>--separator</c>.</summary>
    public static Option<string?> Option(string description) => Options.Text("--separator", null, "CHAR", description);

    /// <summary>Reads the option; null when it is not given.</summary>
    /// <exception cref="CliException">The text is not a valid separator.</exception>
    public static char? Parse(string? text) => text switch
    {
        null => null,
        "\\t" or "tab" => '\t',
        [not ('"' or '\r' or '\n') and var one] => one,
        _ => throw CliException.Usage($"--separator: {ShownValue.Of(text)} is not one character", "for example ';' or '\\t'"),
    };

    /// <summary>Detects a header's separator, using the rows below it if there are several candidates. Null when it has none.</summary>
    /// <exception cref="CliException">Two separators fit equally well.</exception>
    public static char? Detect(string header, IEnumerable<string> rows, bool hasQuotes)
    {
        int Width(string row, char separator) => Cells(row, separator, hasQuotes).Count;
        (int Rows, int Preference) Rank(char separator)
        {
            int width = Width(header, separator);
            int fitting = rows.Count(row => Width(row, separator) == width);

            // On a tie prefer the tab, which column names rarely contain. Rank ", " last, because many names contain it.
            return (fitting, fitting == 0 ? width : separator == '\t' ? 2 : IsSpaced(header, separator) ? 0 : 1);
        }

        char[] found = [.. CommonSeparators.Where(c => Width(header, c) > 1).OrderByDescending(Rank)];
        if (found.Length == 0)
        {
            return null;
        }

        return found.Length == 1 || Rank(found[0]) != Rank(found[1])
            ? found[0]
            : throw CliException.Usage(
                $"the first rows fit both {Shown(found[0])} and {Shown(found[1])}", "choose one with --separator");
    }

    /// <summary>True when a space follows each separator, as in a sentence or in the header <c>id, name</c>.</summary>
    public static bool IsSpaced(string row, char separator) =>
        row.Split(separator) is [_, _, ..] cells && cells.Skip(1).All(cell => cell.StartsWith(' '));

    /// <summary>True for a quote that begins or ends quoted text. The one in <c>5" disk</c> does neither.</summary>
    public static bool TogglesQuote(char c, char before, bool isQuoted) => c == '"' && (isQuoted || !char.IsLetterOrDigit(before));

    /// <summary>Splits a row into cells without their quotes and spaces. Approximate, but enough to compare the layout of rows.</summary>
    public static List<string> Cells(string row, char separator, bool hasQuotes)
    {
        var cells = new List<string>();
        bool isQuoted = false;
        for (int at = 0, start = 0; at <= row.Length; at++)
        {
            if (at == row.Length || (row[at] == separator && !isQuoted))
            {
                cells.Add(row[start..at].Trim(' ', '"'));
                start = at + 1;
            }
            else
            {
                isQuoted ^= hasQuotes && TogglesQuote(row[at], at == 0 ? ' ' : row[at - 1], isQuoted);
            }
        }

        return cells;
    }

    /// <summary>Returns the text of a row that is outside quotes.</summary>
    public static string Unquoted(string row) => string.Concat(row.Split('"').Where((_, i) => i % 2 == 0));

    /// <summary>Formats a separator for a message: in quotes, with control characters escaped.</summary>
    public static string Shown(char separator) => $"'{OutputText.EscapeControlChars(separator.ToString())}'";
}
