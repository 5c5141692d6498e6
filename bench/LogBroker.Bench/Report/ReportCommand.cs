using System.CommandLine;
using LogBroker.Bench.Report.Charts;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Report;

/// <summary><c>report</c>: renders result files as Markdown tables, or brings a page up to date with them.</summary>
public static class ReportCommand
{
    /// <summary>
    /// The command. Its action returns 0, or 2 with a line on stderr when a file cannot be read or the files do not belong together.
    /// </summary>
    public static Command Create()
    {
        var files = new Argument<string[]>("FILE") { Description = "Result files of run.", Arity = ArgumentArity.OneOrMore };
        var page = new Option<string[]>("--page")
        {
            Description = "A Markdown page to bring up to date: its parts between <!-- results --> and <!-- /results --> and between"
                + " <!-- machine --> and <!-- /machine -->, and the charts that it shows, such as (charts/W1-A.svg)."
                + " May be repeated. Without it the tables are printed.",
            HelpName = "FILE.md",
        };
        var command = new Command("report", "Render results as Markdown.") { files, page };
        command.SetAction(parsed => Run(
            parsed.GetValue(files) ?? [], parsed.GetValue(page) ?? [],
            parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error));
        return command;
    }

    private static int Run(IReadOnlyList<string> files, string[] pages, TextWriter output, TextWriter errors)
    {
        try
        {
            var runs = new RunSet([.. files.Select(ResultFileJson.Read)]);
            if (pages.Length == 0)
            {
                output.Write($"{Circumstances.Of(runs)}\n{ResultTables.Of(runs)}");
            }

            foreach (string page in pages)
            {
                Update(page, runs);
                output.WriteLine($"{page} is up to date");
            }

            return 0;
        }
        catch (Exception e) when (e is BenchException or IOException or UnauthorizedAccessException)
        {
            errors.WriteLine($"report: {e.Message}");
            return 2;
        }
    }

    private static void Update(string page, RunSet runs)
    {
        string text = ReportPage.Fill(File.ReadAllText(page), page, runs);
        foreach ((string path, string name) in DefaultsTables.AreFor(runs) ? [] : ReportPage.ChartsOf(text))
        {
            string chart = runs.Scenarios.Where(s => s.Name == name).Select(s => ScenarioChart.Draw(runs, s)).FirstOrDefault()
                ?? throw new BenchException($"{page} shows {path}, but the results have no numbers of a scenario {name}");
            string file = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(page))!, path);
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, chart);
        }

        File.WriteAllText(page, text);
    }
}
