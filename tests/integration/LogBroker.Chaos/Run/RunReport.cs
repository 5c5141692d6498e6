using System.Text;

namespace LogBroker.Chaos;

/// <summary>Formats a run as Markdown.</summary>
internal sealed class RunReport
{
    private readonly StringBuilder _text = new();
    private readonly ChaosRun _run;
    private readonly string _command;

    private RunReport(ChaosRun run, string command) => (_run, _command) = (run, command);

    public static string Of(ChaosRun run, string command)
    {
        var report = new RunReport(run, command);
        report.AddSummary();
        report.AddUnavailability();
        report.AddFaults();
        report.AddFindings();
        return report._text.ToString();
    }

    private void AddSummary()
    {
        var counts = _run.Outcome.Report.Counts;
        Line($"# Chaos run, seed {_run.Settings.Seed}: {(_run.Outcome.IsValid ? "clean" : "FAILED")}");
        Line($"");
        Line($"    {_command}");
        Line($"");
        Line($"Three `logbrokerd` processes, {_run.Settings.Scenario.Partitions} partitions of three replicas, "
            + $"{_run.Settings.Scenario.Writers.Count} writers ({_run.Settings.Scenario.Writers.Count(w => w.IsIdempotent)} idempotent), "
            + $"{_run.Settings.Scenario.Readers} readers and one reader of each replica; "
            + $"{(_run.Settings.HasNamespaces ? "network namespaces" : "proxies")} between the nodes, "
            + $"data on {(_run.Settings.Scenario.HasImages ? "loop images" : "plain directories")}. "
            + $"Faults for {_run.Settings.Time.TotalSeconds:0} s; {_run.Took.TotalSeconds:0} s in all.");
        Line($"");
        Line($"| | |");
        Line($"|---|---|");
        Line($"| records acknowledged | {counts.Acked:N0} |");
        Line($"| sent without a known outcome (of these found in the log) | {counts.Unknown:N0} ({counts.UnknownRead:N0}) |");
        Line($"| definitely refused | {counts.Refused:N0} |");
        Line($"| records read by clients | {counts.Read:N0} |");
        Line($"| faults | {counts.Faults:N0} |");
        Line($"| changes of leaders | {counts.LeaderChanges:N0} |");
        Line($"| longest lag of any reader, those of single nodes included | {_run.Outcome.Report.LagMaxNs / 1e9:0.0} s |");
        Line($"| verdict | **{(_run.Outcome.IsValid ? "nothing lost, nothing wrong" : "failed")}** |");
        Line($"");
    }

    private void AddUnavailability()
    {
        Line($"## Longest time without an acknowledgement");
        Line($"");
        Line($"| partition | seconds | at second | faults |");
        Line($"|---|---|---|---|");
        foreach (var gap in _run.Outcome.Unavailable)
        {
            Line($"| {gap.Partition} | {gap.LongestNs / 1e9:0.0} | {gap.FromNs / 1e9:0} | {string.Join("; ", gap.Faults)} |");
        }

        Line($"");
    }

    private void AddFaults()
    {
        Line($"## Faults");
        Line($"");
        Line($"| fault | times |");
        Line($"|---|---|");
        foreach (var (name, times) in _run.Fired)
        {
            Line($"| {name} | {times} |");
        }

        foreach (var (name, reason) in _run.Unavailable)
        {
            Line($"| {name} | not possible here: {reason} |");
        }

        Line($"");
    }

    private void AddFindings()
    {
        Line($"## Findings");
        Line($"");
        Line($"```");
        _text.Append(_run.Outcome.ToString().TrimEnd()).Append('\n');
        Line($"```");
    }

    private void Line(string line) => _text.Append(line).Append('\n');
}
