namespace LogBroker.Kafka.Compare;

/// <summary>A field that differs between the two brokers' responses. The value is "-" where a response lacks the field.</summary>
/// <param name="Scenario">The scenario.</param>
/// <param name="Step">The title of the request.</param>
/// <param name="Field">The path of the field.</param>
/// <param name="Kafka">Kafka's value.</param>
/// <param name="LogBroker">Ours.</param>
internal sealed record Difference(string Scenario, string Step, string Field, string Kafka, string LogBroker)
{
    /// <summary>Formats the line that the known differences are matched against.</summary>
    public override string ToString() => $"{Scenario} {Step} | {Field}: {Kafka} | {LogBroker}";
}

/// <summary>Compares two brokers' responses in the same scenario, field by field.</summary>
internal static class Comparison
{
    private const string Missing = "-";
    private static readonly string[] Empties = ["nothing else", "nothing but defaults"];

    public static IReadOnlyList<Difference> Of(Recording kafka, Recording ours)
    {
        var found = new List<Difference>();
        var steps = ours.Steps.GroupBy(s => s.Title).ToDictionary(same => same.Key, same => same.ToList());
        foreach (var step in kafka.Steps)
        {
            // A request that occurs twice in a scenario is compared in order.
            if (!steps.TryGetValue(step.Title, out var same) || same.Count == 0)
            {
                found.Add(new Difference(kafka.Scenario, step.Title, "", "answered", "never asked"));
                continue;
            }

            found.AddRange(Of(kafka.Scenario, step, same[0]));
            same.RemoveAt(0);
        }

        found.AddRange(steps.SelectMany(s => s.Value).Select(s => new Difference(kafka.Scenario, s.Title, "", "never asked", s.Lines[0])));
        return found;
    }

    private static IEnumerable<Difference> Of(string scenario, RecordedStep kafka, RecordedStep ours)
    {
        var (theirs, mine) = (Fields(kafka), Fields(ours));
        foreach (string path in theirs.Keys.Union(mine.Keys))
        {
            string a = theirs.GetValueOrDefault(path, Missing);
            string b = mine.GetValueOrDefault(path, Missing);
            if (a != b && !IsFilled(path, a, mine) && !IsFilled(path, b, theirs))
            {
                yield return new Difference(scenario, kafka.Title, path, a, b);
            }
        }
    }

    /// <summary>If one broker left an element empty, only the other broker's fields count as differences.</summary>
    private static bool IsFilled(string path, string value, Dictionary<string, string> other) =>
        Empties.Contains(value) && other.Keys.Any(p => p != path && p.StartsWith(path, StringComparison.Ordinal));

    private static Dictionary<string, string> Fields(RecordedStep step)
    {
        var fields = new Dictionary<string, string>();
        foreach (string line in step.Lines)
        {
            int at = line.IndexOf(" = ", StringComparison.Ordinal);
            fields[at < 0 ? "" : line[..at]] = at < 0 ? line : line[(at + 3)..];
        }

        return fields;
    }
}
