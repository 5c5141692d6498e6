using System.Globalization;
using System.Text;

namespace LogBroker.Chaos;

/// <summary>The result of a scenario.</summary>
/// <param name="Report">The history checker's report.</param>
/// <param name="Problems">Other failures: process exits, failed readers, service that did not recover.</param>
/// <param name="Outcomes">Counts of unacknowledged sends, by result.</param>
/// <param name="Unavailable">The longest time without an acknowledgement, for each partition.</param>
/// <param name="Logs">The tails of the nodes' logs.</param>
internal sealed record ChaosOutcome(
    CheckReport Report,
    IReadOnlyList<string> Problems,
    IReadOnlyDictionary<string, int> Outcomes,
    IReadOnlyList<Unavailability> Unavailable,
    string Logs)
{
    public bool IsValid => Report.IsValid && Problems.Count == 0;

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (string problem in Problems)
        {
            text.Append("problem: ").Append(problem).Append('\n');
        }

        text.Append(Report).Append('\n').Append(Report.Counts).Append('\n');
        foreach (var (what, count) in Outcomes.OrderBy(o => o.Key))
        {
            text.Append(CultureInfo.InvariantCulture, $"{what}: {count}\n");
        }

        if (!IsValid)
        {
            text.Append(Logs);
        }

        return text.ToString();
    }
}
