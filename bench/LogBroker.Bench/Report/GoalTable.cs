using System.Text;

namespace LogBroker.Bench.Report;

/// <summary>The goals of the SDK in Markdown: each a ratio to another system, beside what was measured.</summary>
internal static class GoalTable
{
    private static readonly Goal[] Goals =
    [
        new("W8-warm-1", "one reader, warm cache, MB/s", Figures.OutMegabytes, "Kafka", 1.5),
        new("W8-warm-1", "the same, broker CPU s/GB", Figures.BrokerCpu, "Kafka", 0.5),
        new("W3-A-out", "records of 100 bytes read a second", Figures.OutRecords, "Kafka", 2),
        new("W5-A-20000", "end to end at 20,000 records/s, p99", Figures.EndToEndP99, "Kafka", 0.33),
        new("W1-A", "client CPU s/GB, writing at full speed", Figures.ClientCpu, "Kafka", 1),
        new("W8-warm-1", "client CPU s/GB, reading at full speed", Figures.ClientCpu, "Kafka", 1),
        new("W3-A-out", "client CPU s/GB, reading records of 100 bytes", Figures.ClientCpu, "Kafka", 1),
        new("W6-A", "client CPU s/GB, one record at a time", Figures.ClientCpu, "Kafka", 1),
        new("W5-A-20000", "client CPU s/GB at 20,000 records/s", Figures.ClientCpu, "Kafka", 1),
        new("W5-A-5000", "client CPU s/GB at 5,000 records/s", Figures.ClientCpu, "Kafka", 1),
        new("W6-A", "one record at a time, records/s", Figures.InRecords, "NATS", 1),
        new("TABLE-64", "look-ups by key a second, 64 callers", Figures.Gets, "Redis", 1),
    ];

    /// <summary>A line for each goal that was measured. A ratio that misses its goal is bold.</summary>
    public static string Of(RunSet runs)
    {
        var table = new MarkdownTable(["scenario", "what", "against", "LogBroker", "the other", "goal", "measured"]) { WordColumns = 3 };
        foreach (Goal goal in Goals)
        {
            var rival = new Rival(goal.System.ToLowerInvariant(), null);
            if (runs.Scenarios.FirstOrDefault(s => s.Name == goal.Scenario) is not { } scenario
                || PairedRatios.Of(runs, scenario, goal.Figure, rival) is not { } ratio)
            {
                continue;
            }

            string ValueOf(string system) => Quantity.Text(runs.SpreadOf(goal.Scenario, system, goal.Figure)!.Median, goal.Figure.Unit);
            string wanted = FormattableString.Invariant($"{(goal.Figure.IsHigherBetter ? '≥' : '≤')} {goal.Ratio}×");
            string measured = Quantity.Text(ratio, Unit.Ratio);
            measured = goal.Figure.IsWorse(ratio.Median / goal.Ratio) ? $"**{measured}**" : measured;
            table.Add([goal.Scenario, goal.Words, goal.System, ValueOf(Contender.Ours), ValueOf(rival.System), wanted, measured]);
        }

        var text = new StringBuilder();
        table.WriteTo(text);
        return text.ToString().TrimEnd('\n') + "\n";
    }

    private sealed record Goal(string Scenario, string Words, Figure Figure, string System, double Ratio);
}
