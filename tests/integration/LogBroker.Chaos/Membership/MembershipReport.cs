using System.Text;

namespace LogBroker.Chaos;

/// <summary>Formats a membership run as Markdown.</summary>
internal static class MembershipReport
{
    public static string Of(
        StormSettings settings, StormOutcome outcome, MembershipTally tally, IReadOnlyList<Unavailability> pauses, string command)
    {
        var text = new StringBuilder();
        var (group, writes) = (outcome.Group.Counts, outcome.Writes.Counts);
        Line($"# Changes of membership, seed {settings.Seed}: {(outcome.IsValid ? "clean" : "FAILED")}");
        Line($"");
        Line($"    {command}");
        Line($"");
        Line($"Three `logbrokerd` processes at first, {settings.Partitions} partitions, {settings.Writers.Count} writers, "
            + $"a reader, and a group of {settings.MemberKinds.Count} members; changes for {settings.Time.TotalSeconds:0} s.");
        Line($"");
        Line($"| | |");
        Line($"|---|---|");
        Line($"| records acknowledged | {writes.Acked:N0} |");
        Line($"| sent without a known outcome; definitely refused | {writes.Unknown:N0}; {writes.Refused:N0} |");
        Line($"| records handled by the group; of these again | {group.Processed:N0}; {group.Duplicates:N0} |");
        Rows(tally.Counts);
        Line($"| changes of leaders | {writes.LeaderChanges:N0} |");
        if (pauses.MaxBy(pause => pause.LongestNs) is { } longest)
        {
            Line($"| longest time without an acknowledgement in one partition | {longest.LongestNs / 1e9:0.0} s, "
                + $"during: {string.Join("; ", longest.Faults)} |");
        }

        Line($"| verdict | **{(outcome.IsValid ? "nothing lost, nothing wrong, every move ended" : "failed")}** |");
        Table("what was done", tally.Changes);
        Table("what unfinished moves and refused calls said", tally.Reasons);
        Line($"");
        Line($"```");
        Line(outcome.ToString().TrimEnd());
        Line($"```");
        return text.ToString();

        void Line(string line) => text.Append(line).Append('\n');

        void Table(string title, IReadOnlyDictionary<string, int> rows)
        {
            Line($"");
            Line($"| {title} | times |");
            Line($"|---|---|");
            Rows(rows);
        }

        void Rows(IReadOnlyDictionary<string, int> rows)
        {
            foreach (var (what, times) in rows)
            {
                Line($"| {what} | {times:N0} |");
            }
        }
    }
}
