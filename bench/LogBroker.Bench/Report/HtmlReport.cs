using System.Net;
using System.Text;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Report.Charts;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>The report of a run as one HTML page, which loads nothing and has no script.</summary>
internal sealed class HtmlReport
{
    private readonly RunSet _runs;
    private readonly StringBuilder _html = new();

    private HtmlReport(RunSet runs) => _runs = runs;

    public static void Write(string file, ResultFile results) => File.WriteAllText(file, Of(results));

    public static string Of(ResultFile results) => new HtmlReport(new RunSet(results)).Page();

    private static string Escape(string text) => WebUtility.HtmlEncode(text);

    private static string Style()
    {
        using var reader = new StreamReader(typeof(HtmlReport).Assembly.GetManifestResourceStream("report.css")!);
        return reader.ReadToEnd();
    }

    private string Page()
    {
        IReadOnlyList<Section> sections = Section.AllOf(_runs);
        _html.Append($"""
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>LogBroker and Kafka</title>
            <style>
            {Style()}</style>
            <main>
            <h1>LogBroker and Kafka</h1>
            <p>{Escape(Circumstances.Machine(_runs.File))}</p>
            <p>{Escape(Promise.OfDefaults)}</p>
            <p class="small">A bar is the median of the rounds, and its whisker their range. It names the broker and the client that gave
            the figure. A ratio is LogBroker's figure divided by the other's, within each round. Records have 1 KiB unless stated.</p>

            """);
        string[] caveats = [.. Circumstances.Caveats(_runs.File)];
        if (caveats.Length > 0)
        {
            _html.Append($"<ul class=\"caveats\">{string.Concat(caveats.Select(c => $"<li>{Escape(c)}</li>"))}</ul>\n");
        }

        _html.Append("<nav>").AppendJoin(' ', sections.Select((s, i) => $"<a href=\"#section-{i}\">{Escape(s.Title)}</a>"))
            .Append(" <a href=\"#losses\">Where LogBroker loses</a> <a href=\"#settings\">Settings</a></nav>\n");
        for (int i = 0; i < sections.Count; i++)
        {
            _html.Append($"<h2 id=\"section-{i}\">{Escape(sections[i].Title)}</h2>\n<p>{Escape(sections[i].Text)}</p>\n");
            foreach (IGrouping<Scenario, Comparison> scenario in sections[i].Comparisons.GroupBy(c => c.Scenario))
            {
                AppendScenario(scenario, hasDetails: sections[i].Kind != SectionKind.Costs);
            }
        }

        AppendLosses([.. sections.SelectMany(s => s.Comparisons).Where(c => c.IsLoss)]);
        _html.Append("<h2 id=\"settings\">Settings</h2>\n");
        AppendTable(
            ["system", "durability", "settings"],
            Circumstances.Settings(_runs.File).Select(s => (string[])[s.System, s.Class, s.Settings]));
        string[][] warmups = [.. Circumstances.Warmups(_runs.File).Select(w => (string[])[w.System, w.Setup, w.Medians])];
        if (warmups.Length > 0)
        {
            AppendTable(["system", "setup", Circumstances.WarmupHeading], warmups);
        }

        string[][] bulk = [.. Circumstances.BulkWarmups(_runs.File).Select(w => (string[])[w.System, w.Setup, w.Written, w.Rates])];
        if (bulk.Length > 0)
        {
            AppendTable(["system", "setup", "written in the warm-up at full speed", "rate of each run, MB/s"], bulk);
        }

        _html.Append($"<p class=\"small\">Run with <code>{Escape(Circumstances.Command(_runs.File))}</code></p>\n</main>\n</html>\n");
        return _html.ToString();
    }

    private void AppendScenario(IGrouping<Scenario, Comparison> comparisons, bool hasDetails)
    {
        Scenario scenario = comparisons.Key;
        int rounds = _runs.Of(scenario.Name).Select(r => r.Round).Distinct().Count();
        _html.Append($"<section>\n<h3>{Escape(_runs.TitleOf(scenario))} ")
            .Append($"<small>{Escape(scenario.Name)}, {(rounds == 1 ? "one round" : $"{rounds} rounds")}</small></h3>\n");
        foreach (IGrouping<Figure, Comparison> figure in comparisons.GroupBy(c => c.Figure))
        {
            AppendBars(scenario, figure);
        }

        if (hasDetails)
        {
            _html.Append(LatencyCharts.Of(_runs, scenario));
            AppendDetails(scenario);
        }

        _html.Append("</section>\n");
    }

    private void AppendBars(Scenario scenario, IGrouping<Figure, Comparison> comparisons)
    {
        Figure figure = comparisons.Key;
        IEnumerable<string> ratios = comparisons.Where(c => c.Ratio is not null).Select(c =>
        {
            string pair = scenario.IsSameClient ? c.Terms : c.Ours!.Contender.ClientTitle;
            string text = (comparisons.Count() > 1 ? $"{pair}: " : "") + $"{c.RatioText()} of {c.Rival}";
            return $"<span class=\"ratio{(c.IsLoss ? " loss" : "")}\">{Escape(text)}</span>";
        });
        _html.Append($"<h4>{Escape(figure.Title)} <small>{figure.Direction}</small> {string.Concat(ratios)}</h4>\n<div class=\"bars\">\n");
        IReadOnlyList<Cell> cells = Cell.RowOf(_runs, scenario, figure);
        double top = cells.Max(cell => cell.Spread?.Max ?? 0);
        foreach (Cell cell in cells)
        {
            Contender contender = cell.Contender;
            Spread spread = cell.Spread ?? new Spread(0, 0, 0, 0);
            string range = Quantity.Range(spread, figure.Unit);
            string whisker = range.Length == 0 ? "" : $"<b style=\"left:{Share(spread.Min)};width:{Share(spread.Max - spread.Min)}\"></b>";
            _html.Append($"<span>{Escape(contender.ToString())}</span>")
                .Append($"<span class=\"track\"><i style=\"width:{Share(spread.Median)};background:{Palette.ColourOf(contender)}\"></i>")
                .Append($"{whisker}</span><span>{Escape(cell.Text)} <small>{range}</small></span>\n");
        }

        _html.Append("</div>\n");

        string Share(double value) => $"{(top > 0 ? Math.Max(0, value) / top * 100 : 0):0.##}%";
    }

    private void AppendDetails(Scenario scenario)
    {
        _html.Append("<details><summary>Settings and commands</summary><dl>\n");
        foreach (Contender contender in _runs.ContendersOf(scenario.Name))
        {
            RunResult run = _runs.Of(scenario.Name, contender)[0];
            _html.Append($"<dt>{Escape(contender.ToString())}</dt>");
            foreach (string line in new[] { run.Configuration, run.Load?.Remark, run.Load?.CommandLine }.OfType<string>())
            {
                _html.Append($"<dd>{Escape(line)}</dd>");
            }
        }

        _html.Append("\n</dl></details>\n");
    }

    private void AppendLosses(Comparison[] losses)
    {
        _html.Append("<h2 id=\"losses\">Where LogBroker loses</h2>\n");
        if (losses.Length == 0)
        {
            _html.Append("<p>In none of the figures that this run compared.</p>\n");
            return;
        }

        AppendTable(["workload", "figure", "LogBroker", "the other", "ratio"], losses.Select(loss => (string[])
        [
            $"{_runs.TitleOf(loss.Scenario)} ({new BrokerSetup(loss.Scenario).Title}, {loss.Terms})", loss.Figure.Title,
            loss.Figure.Text(loss.Ours!.Spread.Median),
            $"{loss.Rival}: {loss.Figure.Text(loss.Theirs!.Spread.Median)}", loss.RatioText(),
        ]));
    }

    private void AppendTable(string[] headers, IEnumerable<string[]> rows)
    {
        _html.Append($"<table>\n<tr>{string.Concat(headers.Select(h => $"<th>{Escape(h)}</th>"))}</tr>\n");
        foreach (string[] row in rows)
        {
            _html.Append($"<tr>{string.Concat(row.Select(cell => $"<td>{Escape(cell)}</td>"))}</tr>\n");
        }

        _html.Append("</table>\n");
    }
}
