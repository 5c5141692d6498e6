using System.CommandLine;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>What stands between the cells of CSV.</summary>
internal static class CsvSeparator
{
    /// <summary>What spreadsheets and databases write.</summary>
    public const string Usual = ",;\t|";

    /// <summary><c>--separator</c>.</summary>
    public static Option<string?> Option(string description) => Options.Text("--separator", null, "CHAR", description);

    /// <summary>Reads the option; null when it is not given.</summary>
    /// <exception cref="CliException">It is none.</exception>
    public static char? Parse(string? text) => text switch
    {
        null => null,
        "\\t" or "tab" => '\t',
        [not ('"' or '\r' or '\n') and var one] => one,
        _ => throw CliException.Usage($"--separator: {ShownValue.Of(text)} is not one character", "for example ';' or '\\t'"),
    };

    /// <summary>The one that a header has most of outside quotes; null when it has none.</summary>
    /// <exception cref="CliException">It has as many of another.</exception>
    public static char? Of(string header)
    {
        string bare = Unquoted(header);
        (char Char, int Count)[] found = [.. Usual.Select(c => (c, Count: bare.AsSpan().Count(c))).OrderByDescending(f => f.Count)];
        return found[0].Count == 0 ? null
            : found[0].Count > found[1].Count ? found[0].Char
            : throw CliException.Usage(
                $"the header has as many {Shown(found[0].Char)} as {Shown(found[1].Char)}", "say which stands between cells: --separator");
    }

    /// <summary>What a row has outside quotes.</summary>
    public static string Unquoted(string row) => string.Concat(row.Split('"').Where((_, i) => i % 2 == 0));

    /// <summary>In quotes, and visible.</summary>
    public static string Shown(char separator) => $"'{OutputText.Visible(separator.ToString())}'";
}
