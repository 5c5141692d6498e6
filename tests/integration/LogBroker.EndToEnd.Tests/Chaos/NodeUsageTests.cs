using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Which curves of a soak count as growth.</summary>
public sealed class NodeUsageTests
{
    [Fact]
    public void A_leak_is_a_rise() => Assert.InRange(NodeUsage.RiseOf(Curve(minute => 100 + minute)), 0.15, 0.25);

    [Fact]
    public void A_warm_up_is_none() => Assert.Equal(0, NodeUsage.RiseOf(Curve(minute => 100 + Math.Min(minute, 25))));

    [Fact]
    public void The_swing_between_kills_is_none() => Assert.Equal(0, NodeUsage.RiseOf(Curve(minute => 100 + (20 * (minute % 3)))));

    private static double[] Curve(Func<int, double> of) => [.. Enumerable.Range(0, 60).Select(of)];
}
