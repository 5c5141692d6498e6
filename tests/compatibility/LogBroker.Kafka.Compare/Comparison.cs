namespace LogBroker.Kafka.Compare;

/// <summary>A field that the brokers answer differently; "-" where one of them has none.</summary>
/// <param name="Scenario">The scenario.</param>
/// <param name="Step">Its question.</param>
/// <param name="Field">The path of the field.</param>
/// <param name="Kafka">Kafka's value.</param>
/// <param name="LogBroker">Ours.</param>
internal sealed record Difference(string Scenario, string Step, string Field, string Kafka, string LogBroker)
{
    /// <summary>As one line, which the list of known differences is matched with.</summary>
    public override string ToString() => $"{Scenario} {Step} | {Field}: {Kafka} | {LogBroker}";
}

/// <summary>Compares what two brokers answered in the same scenario, field by field.</summary>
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
            // A question that is asked twice in a scenario is compared in order.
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

    /// <summary>An element that one broker left empty differs by what the other put in, and not by itself.</summary>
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
