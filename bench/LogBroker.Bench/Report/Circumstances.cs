using System.Text.RegularExpressions;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>Describes the measurement environment and the failed runs.</summary>
internal static partial class Circumstances
{
    /// <summary>The machine, the versions, and the command line of each result file.</summary>
    public static string Of(RunSet runs)
    {
        MachineInfo machine = runs.Files[0].Machine;
        string[] days = [.. runs.All.Select(r => r.Run.Started).Order().Select(t => t.ToString("yyyy-MM-dd")).Distinct()];
        IEnumerable<string> versions = runs.All.Where(r => !r.Run.System.StartsWith(Contender.Ours, StringComparison.Ordinal))
            .Where(r => r.Run.Version is not null)
            .Select(r => $"{r.Run.System} {r.Run.Version}").Distinct();
        IEnumerable<string> commands = runs.Files.Select(f => $"- commit `{f.Commit}`: `run {Paths().Replace(f.Arguments, "")}`\n");
        return $"{machine.Cpu}, {machine.Cores} cores, {Quantity.Text(machine.MemoryBytes, Unit.Bytes)} of memory, {machine.FileSystem}, "
            + $"kernel {machine.Kernel}, {machine.Runtime}; {string.Join(", ", versions)}; {string.Join(" to ", Ends(days))}.\n\n"
            + string.Concat(commands);
    }

    /// <summary>A line on a run that failed or lost records; null when it was good.</summary>
    public static string? WhatWentWrong(RunResult run)
    {
        string name = $"{run.Scenario}, {new Contender(run.System, run.Client)}, round {run.Round}";
        return run switch
        {
            { Failure: { } failure } => $"{name}: **failed**: {PlainLine.Of(failure)}",
            { Verify: { IsComplete: false } verify } when verify.RecordsFound < verify.RecordsExpected =>
                $"{name}: **{verify.RecordsExpected - verify.RecordsFound:#,##0} of {verify.RecordsExpected:#,##0} acknowledged records"
                + " are missing**",
            { Verify.IsComplete: false } => $"{name}: **the records found have other bytes than those acknowledged**",
            _ => null,
        };
    }

    private static IEnumerable<string> Ends(string[] days) => days.Length > 1 ? [days[0], days[^1]] : days;

    /// <summary>Matches the paths of other systems' programs, which mean nothing on another machine.</summary>
    [GeneratedRegex(@" --(kafka-home|kgo-bench|nats-server|nats|earlier-server) \S+")]
    private static partial Regex Paths();
}
