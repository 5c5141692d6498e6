using System.Text.Json;
using System.Text.RegularExpressions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A query of the dashboard or of an alert, with the texts that show its labels. Immutable.</summary>
internal sealed partial record MonitoringQuery(string Expression, string Texts)
{
    private static readonly string Folder = Path.Combine(RepositoryRoot.Path, "packaging", "monitoring");

    /// <summary>The labels that Prometheus adds to every series.</summary>
    private static readonly string[] TargetLabels = ["job", "instance"];

    /// <summary>PromQL keywords that are not followed by a bracket.</summary>
    private static readonly string[] Operators = ["and", "or", "unless", "sum", "min", "max", "count"];

    public static IEnumerable<MonitoringQuery> OfAlerts() => File.ReadAllText(Path.Combine(Folder, "alerts.yml"))
        .Split("- alert: ").Skip(1)
        .Select(rule => new MonitoringQuery(AlertExpression().Match(rule).Groups[1].Value, rule));

    public static IEnumerable<MonitoringQuery> OfDashboard()
    {
        JsonElement root = JsonElement.Parse(File.ReadAllText(Path.Combine(Folder, "dashboard.json")));
        IEnumerable<MonitoringQuery> ofPanels =
            from panel in root.GetProperty("panels").EnumerateArray()
            where panel.GetProperty("type").GetString() != "row"
            from target in panel.GetProperty("targets").EnumerateArray()
            select new MonitoringQuery(
                target.GetProperty("expr").GetString()!, target.TryGetProperty("legendFormat", out var legend) ? legend.GetString()! : "");
        IEnumerable<MonitoringQuery> ofVariables =
            from variable in root.GetProperty("templating").GetProperty("list").EnumerateArray()
            where variable.GetProperty("type").GetString() == "query"
            let parts = LabelValues().Match(variable.GetProperty("query").GetString()!).Groups
            select new MonitoringQuery(parts[1].Value, "{{" + parts[2].Value + "}}");
        return ofPanels.Concat(ofVariables);
    }

    /// <summary>The metrics and labels that it uses and that are not among those served.</summary>
    public IEnumerable<string> Faults(ILookup<string, string> labelsOfMetrics)
    {
        HashSet<string> present = [.. TargetLabels];
        Match[] selectors = [.. Selector().Matches(Grouping().Replace(Range().Replace(Expression, ""), ""))
            .Where(match => !Operators.Contains(match.Groups[1].Value))];
        if (selectors.Length == 0)
        {
            yield return $"no metric in: {Expression}";
        }

        foreach (Match selector in selectors)
        {
            string metric = selector.Groups[1].Value;
            if (metric != "up" && !labelsOfMetrics.Contains(metric))
            {
                yield return $"{metric} is not served: {Expression}";
            }

            present.UnionWith(labelsOfMetrics[metric]);
            foreach (string label in Firsts(Matcher(), selector.Groups[2].Value).Except(TargetLabels).Except(labelsOfMetrics[metric]))
            {
                yield return $"{metric} has no label {label}: {Expression}";
            }
        }

        IEnumerable<string> grouped = Firsts(Grouping(), Expression).SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries));
        foreach (string label in grouped.Concat(Firsts(ShownLabel(), Texts)).Except(present))
        {
            yield return $"no metric has the label {label}: {Expression}";
        }
    }

    /// <summary>The names of the labels in <c>a="x",b="y"</c>.</summary>
    public static IEnumerable<string> LabelsOf(string labels) => Firsts(Matcher(), labels);

    private static IEnumerable<string> Firsts(Regex pattern, string text) => pattern.Matches(text).Select(match => match.Groups[1].Value);

    [GeneratedRegex(@"expr: (?:>-)?(.*?)\n +(?:for|labels):", RegexOptions.Singleline)]
    private static partial Regex AlertExpression();

    [GeneratedRegex(@"^label_values\((.*), (\w+)\)$")]
    private static partial Regex LabelValues();

    [GeneratedRegex(@"\b([a-z]\w*)\b(?!\()(?:\{([^}]*)\})?")]
    private static partial Regex Selector();

    [GeneratedRegex("""(\w+)(?:=|!=|=~|!~)"[^"]*["]""")]
    private static partial Regex Matcher();

    [GeneratedRegex(@"\b(?:by|on|without|ignoring)\s+\(([^)]*)\)")]
    private static partial Regex Grouping();

    [GeneratedRegex(@"\[[^\]]*\]")]
    private static partial Regex Range();

    [GeneratedRegex(@"\{\{ ?(?:\$labels\.)?(\w+) ?\}\}")]
    private static partial Regex ShownLabel();
}
