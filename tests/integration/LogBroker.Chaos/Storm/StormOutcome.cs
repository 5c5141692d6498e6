using System.Globalization;
using System.Text;

namespace LogBroker.Chaos;

/// <summary>The result of a storm.</summary>
/// <param name="Group">The result of the group check.</param>
/// <param name="Writes">The result of the write history check.</param>
/// <param name="Problems">Other failures.</param>
/// <param name="Forged">Counts of the errors returned for commits with stale epochs.</param>
/// <param name="CoordinatorsCount">How many nodes have coordinated.</param>
/// <param name="MemberErrors">Errors that members received, one per line.</param>
/// <param name="Settled">From the end of the storm until everything was committed.</param>
/// <param name="Logs">The tails of the nodes' logs.</param>
internal sealed record StormOutcome(
    GroupReport Group,
    CheckReport Writes,
    IReadOnlyList<string> Problems,
    IReadOnlyDictionary<string, int> Forged,
    int CoordinatorsCount,
    IReadOnlyList<string> MemberErrors,
    TimeSpan Settled,
    string Logs)
{
    /// <summary>Has the logs of all nodes and members. It is kept if the run has failed.</summary>
    public string Directory { get; init; } = "";

    public bool IsValid => Group.Findings.Count == 0 && Writes.IsValid && Problems.Count == 0;

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (string finding in Group.Findings)
        {
            text.Append("group: ").Append(finding).Append('\n');
        }

        foreach (string line in Group.Scenario)
        {
            text.Append("  ").Append(line).Append('\n');
        }

        foreach (string problem in Problems)
        {
            text.Append("problem: ").Append(problem).Append('\n');
        }

        text.Append(Writes).Append('\n').Append(Group.Counts).Append('\n');
        foreach (var (reason, count) in Forged.OrderBy(f => f.Key))
        {
            text.Append(CultureInfo.InvariantCulture, $"former epoch: {reason}: {count}\n");
        }

        foreach (string line in MemberErrors.Take(20))
        {
            text.Append(line).Append('\n');
        }

        if (MemberErrors.Count > 20)
        {
            text.Append(CultureInfo.InvariantCulture, $"and {MemberErrors.Count - 20} more\n");
        }

        if (!IsValid)
        {
            text.Append("the logs of all nodes and members are kept in ").Append(Directory).Append('\n').Append(Logs);
        }

        return text.ToString();
    }
}
