using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using Spectre.Console;

namespace LogBroker.Bench.Run;

/// <summary>
/// Prints the figures of each run. On a terminal the progress bar is a temporary last line; elsewhere it begins each run's line. It is
/// drawn only between runs, so that it takes no CPU from them.
/// </summary>
/// <param name="writer">Where it goes.</param>
/// <param name="terminal">The same output as a terminal; null if it is not one.</param>
internal sealed class ConsoleProgress(TextWriter writer, IAnsiConsole? terminal) : IRunProgress
{
    private const string ClearLine = "\r\u001b[2K";
    private const int BarCells = 20;

    /// <summary>On the standard output of this program.</summary>
    public static ConsoleProgress ForStandardOutput() =>
        new(Console.Out, Console.IsOutputRedirected ? null : StandardOutput.CreateConsole());

    public void Note(string line) => Write(line, null);

    public void Warn(string line) => Write("warning: " + line, ConsoleColor.Yellow);

    public void Begin(PlannedRun run, PlanPosition position)
    {
        if (terminal is not null)
        {
            // A line that wraps could not be cleared.
            string line = $"{Bar(position)}  {NameOf(run)}";
            writer.Write(ClearLine + line[..Math.Clamp(terminal.Profile.Width - 1, 0, line.Length)]);
            writer.Flush();
        }
    }

    public void End(PlannedRun run, RunResult result, TimeSpan elapsed, PlanPosition position)
    {
        string line = $"{NameOf(run)}: {RunLine.Of(run.Scenario, result)} [{elapsed.TotalSeconds:0} s]";
        Write(terminal is null ? $"{Bar(position)}  {line}" : line, result.Failure is null ? null : ConsoleColor.Red);
    }

    private static string NameOf(PlannedRun run) =>
        $"{run.Scenario.Title} ({Circumstances.Setup(run.Scenario)}), {Contender.Of(run.System.Name, run.Client, run.Scenario)}";

    private static string Bar(PlanPosition position)
    {
        string cells = new string('#', (int)(position.Share * BarCells)).PadRight(BarCells, '.');
        return $"[{cells}] {position.Done}/{position.Total}, {Math.Ceiling(position.Left.TotalMinutes)} min left";
    }

    /// <summary>Lines are not wrapped here, so that a path can be copied.</summary>
    private void Write(string line, ConsoleColor? colour)
    {
        if (terminal is null)
        {
            writer.WriteLine(line);
        }
        else
        {
            writer.Write(ClearLine);
            if (colour is { } chosen)
            {
                Console.ForegroundColor = chosen;
            }

            writer.WriteLine(line);
            Console.ResetColor();
        }

        writer.Flush();
    }
}
