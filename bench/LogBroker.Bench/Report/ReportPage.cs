using System.Text.RegularExpressions;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Report;

/// <summary>
/// A page that is written by hand and has generated parts: the text between <c>&lt;!-- NAME --&gt;</c> and <c>&lt;!-- /NAME --&gt;</c>
/// is replaced, and the charts that the page shows are drawn. The parts <c>defaults</c> and <c>summary</c> come from a run with
/// the brokers at their defaults, and the others from other runs; each kind of run leaves the parts of the other kind as they are.
/// </summary>
internal static partial class ReportPage
{
    /// <summary>Returns the page with its generated parts refreshed.</summary>
    /// <param name="page">The text of the page.</param>
    /// <param name="name">Its name in error messages.</param>
    /// <param name="runs">What was measured.</param>
    /// <exception cref="BenchException">The page has no such part, or one that is unknown.</exception>
    public static string Fill(string page, string name, RunSet runs)
    {
        int filled = 0;
        string text = Part().Replace(page.ReplaceLineEndings("\n"), part =>
        {
            string heading = part.Groups[1].Value;
            if ((heading is "defaults" or "summary") != DefaultsTables.AreFor(runs))
            {
                return part.Value;
            }

            filled++;
            string content = heading switch
            {
                "results" => ResultTables.Of(runs),
                "goals" => GoalTable.Of(runs),
                "machine" => Circumstances.Of(runs),
                "defaults" => $"{ResultTables.OfDefaults(runs)}\n{Circumstances.Of(runs)}",
                "summary" => DefaultsTables.Summary(runs),
                _ => throw new BenchException(
                    $"{name}: there is no part '{heading}', only results, goals, machine, defaults and summary"),
            };
            return $"<!-- {heading} -->\n\n{content}\n<!-- /{heading} -->";
        });
        return filled > 0 ? text : throw new BenchException($"{name}: nothing to fill: there is no <!-- results --> … <!-- /results -->");
    }

    /// <summary>The pictures that the page shows, as written there, with the scenario that each is named after.</summary>
    public static IEnumerable<(string Path, string Scenario)> ChartsOf(string page) =>
        Picture().Matches(page).Select(m => (m.Groups[1].Value, Path.GetFileNameWithoutExtension(m.Groups[1].Value)));

    [GeneratedRegex(@"<!-- (\w+) -->\n.*?<!-- /\1 -->", RegexOptions.Singleline)]
    private static partial Regex Part();

    [GeneratedRegex(@"!\[[^\]]*\]\(([^)\s]+\.svg)\)")]
    private static partial Regex Picture();
}
