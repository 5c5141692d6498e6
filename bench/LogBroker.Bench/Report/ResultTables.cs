using System.Text;
using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Report;

/// <summary>
/// Renders one Markdown row for each measured <see cref="ResultRow"/>. Each durability class has its own table, because they are not
/// comparable. So do the same-client results for LogBroker and Kafka.
/// </summary>
internal static class ResultTables
{
    private static readonly (string System, string Title)[] Systems =
        [(Contender.Ours, "LogBroker"), (Rival.Kafka.System, "Kafka"), ("nats", "NATS"), ("redis", "Redis")];

    /// <summary>The tables, and below them a list of the runs that failed or lost records.</summary>
    public static string Of(RunSet runs)
    {
        var text = new StringBuilder();
        var byClass = runs.Scenarios.Where(s => !s.IsSameClient).GroupBy(s => s.Class);
        foreach (IGrouping<DurabilityClass, Scenario> group in byClass.OrderBy(g => g.Key))
        {
            Append(text, Title(group.Key), Systems, runs, [.. group]);
        }

        Scenario[] same = [.. runs.Scenarios.Where(s => s.IsSameClient && s.Class != DurabilityClass.Defaults)];
        if (same.Length > 0)
        {
            Append(text, "The same client, both brokers", Systems[..2], runs, same);
        }

        if (DefaultsTables.AreFor(runs))
        {
            text.Append($"**{Title(DurabilityClass.Defaults)}**\n\n{DefaultsTables.Of(runs)}\n");
        }

        return text.Append(Broken(runs)).ToString().TrimEnd('\n') + "\n";
    }

    /// <summary>The table of the brokers at their defaults, with the same list below it.</summary>
    public static string OfDefaults(RunSet runs) => $"{DefaultsTables.Of(runs)}\n{Broken(runs)}".TrimEnd('\n') + "\n";

    /// <summary>What an acknowledgement means, as the title of a table.</summary>
    public static string Title(DurabilityClass durability) => durability switch
    {
        DurabilityClass.A => "Acknowledged in the page cache (class A)",
        DurabilityClass.B => "Acknowledged after fsync (class B)",
        DurabilityClass.Defaults => "Each broker at its defaults",
        _ => throw new ArgumentOutOfRangeException(nameof(durability), durability, "unknown class"),
    };

    private static string Broken(RunSet runs) =>
        string.Concat(runs.All.Select(r => Circumstances.WhatWentWrong(r.Run)).OfType<string>().Select(l => $"- {l}\n"));

    private static void Append(
        StringBuilder text, string title, (string System, string Title)[] systems, RunSet runs, Scenario[] scenarios)
    {
        var table = new MarkdownTable(["scenario", "what", .. systems.Select(s => s.Title), "LogBroker / Kafka"])
        {
            WordColumns = 2,
        };
        foreach (ResultRow row in ResultRow.All)
        {
            if (Array.Find(scenarios, s => s.Name == row.Scenario) is { } scenario)
            {
                Add(table, systems, runs, scenario, row);
            }
        }

        text.Append($"**{title}**\n\n");
        table.WriteTo(text);
    }

    private static void Add(MarkdownTable table, (string System, string Title)[] systems, RunSet runs, Scenario scenario, ResultRow row)
    {
        string[] values =
        [
            .. systems.Select(s => Value(
                row.Client is { } client
                    ? runs.SpreadOf(scenario.Name, new Contender(s.System, client), row.Figure)
                    : runs.SpreadOf(scenario.Name, s.System, row.Figure),
                row.Figure)),
        ];
        if (values.Any(v => v.Length > 0))
        {
            table.Add([row.Scenario, row.Words, .. values, Ratio(runs, scenario, row)]);
        }
    }

    private static string Value(Spread? spread, Figure figure) => spread is null ? "" : Quantity.Text(spread.Median, figure.Unit);

    /// <summary>Bold where we are worse.</summary>
    private static string Ratio(RunSet runs, Scenario scenario, ResultRow row)
    {
        Spread? ratio = PairedRatios.Of(runs, scenario, row.Figure, Rival.Kafka with { Client = row.Client });
        string text = Quantity.Text(ratio, Unit.Ratio);
        return ratio is not null && row.Figure.IsWorse(ratio.Median) ? $"**{text}**" : text;
    }
}
