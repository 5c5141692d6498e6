using System.Text;

namespace LogBroker.Chaos;

/// <summary>Formats a storm's result as Markdown.</summary>
internal static class StormReport
{
    public static string Of(StormSettings settings, StormOutcome outcome, IReadOnlyDictionary<string, int> fired, string command)
    {
        var text = new StringBuilder();
        var (counts, writes) = (outcome.Group.Counts, outcome.Writes.Counts);
        Line($"# Rebalance storm, seed {settings.Seed}: {(outcome.IsValid ? "clean" : "FAILED")}");
        Line($"");
        Line($"    {command}");
        Line($"");
        Line($"{settings.NodesCount} `logbrokerd`, {settings.Partitions} partitions, {settings.Writers.Count} writers, 2 to "
            + $"{settings.MembersMax} members as processes of their own with a session of {settings.SessionSeconds} s; storm for "
            + $"{settings.Time.TotalSeconds:0} s.");
        Line($"");
        Line($"| | |");
        Line($"|---|---|");
        Line($"| records acknowledged | {writes.Acked:N0} |");
        Line($"| records handled by members | {counts.Processed:N0} |");
        Line($"| of these again, where no commit had been answered | {counts.Duplicates:N0} |");
        Line($"| partitions given to a member | {counts.Assignments:N0} |");
        Line($"| of these from one that was killed or paused | {counts.Takeovers:N0} |");
        Line($"| records that a resumed member still handled though others had the partition | {counts.AfterTakeover:N0}, "
            + $"the last {counts.AfterTakeoverNsMax / 1e9:0.00} s after it was resumed |");
        Line($"| commits answered to members that commit by themselves | {counts.Commits:N0} |");
        Line($"| commits of such refused or not answered | {counts.RefusedCommits:N0} |");
        Line($"| commits with an epoch of the past, made on purpose | {outcome.Forged.Values.Sum():N0}, none taken |");
        Line($"| questions for committed offsets, from outside | {counts.Queried:N0} |");
        Line($"| nodes that have coordinated | {outcome.CoordinatorsCount} |");
        Line($"| from the end of the storm until everything was committed | {outcome.Settled.TotalSeconds:0.0} s |");
        Line($"| verdict | **{(outcome.IsValid ? "nothing skipped, nothing wrong" : "failed")}** |");
        Line($"");
        Line($"| what was done | times |");
        Line($"|---|---|");
        foreach (var (name, times) in fired)
        {
            Line($"| {name} | {times} |");
        }

        Line($"");
        Line($"```");
        text.Append(outcome.ToString().TrimEnd()).Append('\n');
        Line($"```");
        return text.ToString();

        void Line(string line) => text.Append(line).Append('\n');
    }
}
