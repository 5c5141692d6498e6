using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>The checks tolerate a loss only by a rule of the manual, and say which.</summary>
public sealed class LossRuleTests
{
    [Fact]
    public void EachRuleIsInTheManualsListOfLosses()
    {
        string[] list =
        [
            .. File.ReadLines(Path.Combine(RepositoryRoot.Path, "docs/reference/guarantees.md"))
                .SkipWhile(line => line != "## When an acknowledged record can be lost")
                .Skip(1)
                .TakeWhile(line => !line.StartsWith('#')),
        ];
        Assert.All(
            Enum.GetValues<SimLossRule>().Select(SimAllowedLosses.NameOf),
            name => Assert.Contains(list, line => line.StartsWith($"- **{name}.**", StringComparison.Ordinal)));
    }

    [Fact]
    public void TheTraceNamesTheRuleOfALoss()
    {
        var trace = new List<string>();
        SimulationResult Run(int seed) => Simulation.Run((ulong)seed, Swarm.OfMemory((ulong)seed), trace.Add);
        SimulationResult result = Enumerable.Range(1, 20).Select(Run).First(run => run.Lost > 0);
        Assert.Contains(SimLossRule.MemoryDurability, result.AllowedLosses);
        Assert.Contains(trace, line => line.Contains("loss allowed by \"Memory durability\" in topic-", StringComparison.Ordinal));
    }
}
