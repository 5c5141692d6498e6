using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Run;

/// <summary>The key figures of one run on one line.</summary>
internal static class RunLine
{
    public static string Of(Scenario scenario, RunResult result)
    {
        if (result.Failure is not null)
        {
            return "FAILED: " + result.Failure;
        }

        var parts = new List<string>();
        if (result.IsOverloaded)
        {
            parts.Add($"{Cell.NotHeld}: {result.Load!.Overload}");
        }

        foreach (Figure figure in Figures.Of(scenario, [result]))
        {
            if (figure.Read(result) is { } value)
            {
                parts.Add($"{figure.Title} {figure.Text(value)}");
            }
        }

        return string.Join("; ", parts);
    }
}
