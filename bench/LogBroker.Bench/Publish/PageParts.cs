using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Publish;

/// <summary>The generated Markdown of the page of benchmarks. No figure is in two of its tables.</summary>
internal static class PageParts
{
    /// <summary>The text of each part, by the name in its markers.</summary>
    public static IReadOnlyDictionary<string, string> Of(RunSet runs)
    {
        ILookup<SectionKind, Comparison> comparisons = Section.AllOf(runs)
            .SelectMany(section => section.Comparisons, (section, comparison) => (section.Kind, Comparison: comparison))
            .ToLookup(pair => pair.Kind, pair => pair.Comparison);
        Comparison[] brokers = [.. comparisons[SectionKind.Brokers], .. comparisons[SectionKind.Costs]];
        PageRows rows = PageRows.Of(runs, brokers.Where(comparison => !comparison.SkipsVerification));
        return new Dictionary<string, string>
        {
            ["machine"] = Machine(runs.File),
            ["defaults"] = DefaultsTable(runs, rows.AtDefaults) + Unverified(runs, brokers.Where(c => c.SkipsVerification)),
            ["equal_durability"] = EqualDurabilityTable(runs, rows.AtEqualDurability),
            ["clients"] = ClientsTable(comparisons[SectionKind.Clients]),
            ["bulk_warmup"] = BulkWarmups(runs.File),
        };
    }

    private static string Machine(ResultFile file)
    {
        IEnumerable<string> disks =
            from disk in file.Scenarios.GroupBy(scenario => scenario.IsOnCloudVolume)
            let text = string.Join(' ', Circumstances.Disk(file, disk))
            where text.Length > 0
            select $"**{(disk.Key ? "The cloud volume" : "The local disk")}.** {text}";
        return $"{Circumstances.Machine(file)} The command was `{Circumstances.Command(file)}`.\n\n"
            + string.Concat(disks.Concat(Circumstances.Caveats(file)).Select(line => $"- {line}\n"));
    }

    private static string DefaultsTable(RunSet runs, IEnumerable<PageRow> rows)
    {
        var table = new MarkdownTable("workload", "figure", "LogBroker", "Kafka", "ratio") { WordColumns = 2 };
        foreach ((PageRow row, string workload) in WithHeadings(runs, rows, table))
        {
            Comparison comparison = row.At(DurabilityClass.Defaults);
            (Cell ours, Cell kafka) = comparison.CellsOf(runs);
            table.Add(workload, row.Figure.Title, CellText(ours), CellText(kafka), RatioText(comparison));
        }

        return table.ToString();
    }

    private static string Unverified(RunSet runs, IEnumerable<Comparison> comparisons) => string.Concat(comparisons.Select(comparison =>
        "With `Storage:VerifyReads=false`, so that neither broker verifies what it sends, the consumer of the page cache reads "
        + $"{comparison.CellsOf(runs).Ours.Text} from LogBroker, a ratio of {RatioText(comparison)}.\n\n"));

    /// <summary>Only the broker that is not at its defaults has a column, because the other's figure is in the table before.</summary>
    private static string EqualDurabilityTable(RunSet runs, IEnumerable<PageRow> rows)
    {
        var table = new MarkdownTable(
            "workload and figure", "Kafka with fsync", "ratio, both fsync", "LogBroker without fsync", "ratio, neither fsyncs");
        foreach ((PageRow row, string workload) in WithHeadings(runs, rows, table))
        {
            Comparison both = row.At(DurabilityClass.B);
            Comparison neither = row.At(DurabilityClass.A);
            table.Add(
                workload.Length > 0 ? $"{workload}: {row.Figure.Title}" : $"…{row.Figure.Title}",
                CellText(both.CellsOf(runs).Theirs),
                RatioText(both),
                CellText(neither.CellsOf(runs).Ours),
                RatioText(neither));
        }

        return table.ToString();
    }

    /// <summary>Adds a heading to the table before the rows of each setup. Only a scenario's first row names the workload.</summary>
    private static IEnumerable<(PageRow Row, string Workload)> WithHeadings(RunSet runs, IEnumerable<PageRow> rows, MarkdownTable table)
    {
        foreach (IGrouping<BrokerSetup, PageRow> setup in rows.GroupBy(row => new BrokerSetup(row.Scenario)))
        {
            table.AddHeading($"On {setup.Key.Title}");
            Scenario? above = null;
            foreach (PageRow row in setup)
            {
                yield return (row, row.Scenario == above ? "" : WorkloadText(runs, row.Scenario));
                above = row.Scenario;
            }
        }
    }

    private static string WorkloadText(RunSet runs, Scenario scenario)
    {
        Contender contender = runs.ContendersOf(scenario.Name)[0];
        return runs.TitleOf(scenario) + (contender.Client == KgoLoads.Client ? "" : $" ({contender.ClientTitle})");
    }

    private static string ClientsTable(IEnumerable<Comparison> rows)
    {
        var table = new MarkdownTable("workload", "figure", "SDK", "Confluent.Kafka", "ratio") { WordColumns = 2 };
        Scenario? above = null;
        foreach (Comparison row in rows)
        {
            string workload = row.Scenario == above ? "" : row.Scenario.Title;
            table.Add(workload, row.Figure.Title, ScoreText(row, row.Ours), ScoreText(row, row.Theirs), RatioText(row));
            above = row.Scenario;
        }

        return table.ToString();
    }

    private static string BulkWarmups(ResultFile file)
    {
        string[] amounts =
        [
            .. file.Runs.Where(run => run.BulkWarmup is not null).GroupBy(run => run.System).Select(system =>
                $"{Contender.TitleOf(system.Key)} got {Gigabytes(system.Select(run => run.BulkWarmup!.Bytes))} GB each time"),
        ];
        if (amounts.Length == 0)
        {
            return "This run did not warm the brokers up until their rates stopped rising, so it may understate Kafka at full speed.";
        }

        return "Then each broker repeats a write at full speed, and again before the runs with TLS. "
            + $"It stops when it has written {BulkWarmup.BytesMin / 1e9:0} GB and the median rate of its last {BulkWarmup.RunsCompared} "
            + $"runs is at most {BulkWarmup.RisePercentMax} % above that of the {BulkWarmup.RunsCompared} before, "
            + $"or after {BulkWarmup.TimeMax.TotalMinutes:0} minutes. {string.Join(", and ", amounts)}.";

        static string Gigabytes(IEnumerable<long> bytes) =>
            string.Join(" to ", new[] { bytes.Min(), bytes.Max() }.Select(end => Quantity.Digits(end / 1e9)).Distinct());
    }

    private static string ScoreText(Comparison row, Score? score) => score is null ? "" : row.Figure.Text(score.Spread.Median);

    /// <summary>A round whose rate LogBroker did not hold has no ratio, so the cell itself marks the loss.</summary>
    private static string CellText(Cell cell) => cell.Contender.IsOurs && cell.RoundsNotHeld > 0 ? $"**{cell.Text}**" : cell.Text;

    private static string RatioText(Comparison pair) =>
        pair is { Ratio: not null, IsLoss: true } ? $"**{pair.RatioText()}**" : pair.RatioText();
}
