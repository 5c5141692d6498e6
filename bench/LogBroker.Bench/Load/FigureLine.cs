using LogBroker.Bench.Results;

namespace LogBroker.Bench.Load;

/// <summary>The output of the loads that scripts run: a name, a tab and a figure per line.</summary>
internal static class FigureLine
{
    public static void Print(string what, double figure) => Console.WriteLine(FormattableString.Invariant($"{what}\t{figure:0.###}"));

    public static void Print(string what, Latency latency)
    {
        Print($"{what}, median ms", latency.P50 / 1_000);
        Print($"{what}, p99 ms", latency.P99 / 1_000);
        Print($"{what}, max ms", latency.Max / 1_000);
    }
}
