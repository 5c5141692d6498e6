using System.Text;

namespace LogBroker.Kafka.Compare;

/// <summary>The response to one request, or what happened instead, as lines.</summary>
/// <param name="Title">Level, description, API and version: the same for each broker.</param>
/// <param name="Lines">The response.</param>
internal sealed record RecordedStep(string Title, IReadOnlyList<string> Lines);

/// <summary>
/// A broker's responses in a scenario, as text for people and for <see cref="Parse"/>. The fields of one array element share a line.
/// </summary>
/// <param name="Scenario">The scenario's name.</param>
/// <param name="Steps">Its requests in order.</param>
internal sealed record Recording(string Scenario, IReadOnlyList<RecordedStep> Steps)
{
    private const string Indent = "    ";
    private const string PlaceEnd = "]: ";
    private const string Between = "; ";

    /// <summary>The file with Kafka's recorded responses.</summary>
    public static string PathOf(string scenario) =>
        Path.Combine(RepositoryRoot.Path, "tests", "compatibility", "LogBroker.Kafka.Compare", "Recorded", $"{scenario}.txt");

    /// <summary>Loads Kafka's recorded responses.</summary>
    public static Recording Load(string scenario) => Parse(scenario, File.ReadAllLines(PathOf(scenario)));

    public static Recording Parse(string scenario, IEnumerable<string> lines)
    {
        var steps = new List<RecordedStep>();
        var response = new List<string>();
        foreach (string line in lines.Where(l => l.Length > 0))
        {
            if (!line.StartsWith(Indent, StringComparison.Ordinal))
            {
                response = [];
                steps.Add(new RecordedStep(line, response));
                continue;
            }

            int end = line.IndexOf(PlaceEnd, StringComparison.Ordinal);
            string place = end < 0 ? "" : line[Indent.Length..(end + 1)] + ".";
            string fields = end < 0 ? line[Indent.Length..] : line[(end + PlaceEnd.Length)..];
            response.AddRange(fields.Split(Between).Select(field => place + field));
        }

        return new Recording(scenario, steps);
    }

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (var step in Steps)
        {
            text.Append(step.Title).Append('\n');
            string? last = null;
            foreach (string line in step.Lines)
            {
                int end = PlaceOf(line);
                string place = line[..end];
                text.Append(place == last ? Between : last is null ? Indent : "\n" + Indent);
                if (place != last && end > 0)
                {
                    text.Append(place).Append(": ");
                }

                text.Append(end > 0 ? line[(end + 1)..] : line);
                last = place;
            }

            text.Append('\n');
        }

        return text.ToString();
    }

    /// <summary>The length of the prefix of a field's path that identifies its array element.</summary>
    private static int PlaceOf(string line)
    {
        int path = line.IndexOf(" = ", StringComparison.Ordinal);
        return path < 0 ? 0 : line.LastIndexOf("].", path, StringComparison.Ordinal) + 1;
    }
}
