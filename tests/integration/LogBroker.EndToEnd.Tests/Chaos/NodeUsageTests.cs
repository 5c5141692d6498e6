using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Checks which usage curves of a soak test count as growth.</summary>
public sealed class NodeUsageTests
{
    [Fact]
    public void A_steady_leak_counts_as_growth() => Assert.InRange(NodeUsage.RiseOf(Curve(minute => 100 + minute)), 0.15, 0.25);

    [Fact]
    public void A_warm_up_does_not_count_as_growth() => Assert.Equal(0, NodeUsage.RiseOf(Curve(minute => 100 + Math.Min(minute, 25))));

    [Fact]
    public void Fluctuation_between_kills_does_not_count_as_growth() =>
        Assert.Equal(0, NodeUsage.RiseOf(Curve(minute => 100 + (20 * (minute % 3)))));

    private static double[] Curve(Func<int, double> of) => [.. Enumerable.Range(0, 60).Select(of)];
}
