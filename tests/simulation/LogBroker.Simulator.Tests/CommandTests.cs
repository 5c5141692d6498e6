using System.Text.RegularExpressions;

namespace LogBroker.Simulator.Tests;

/// <summary>The output and exit codes of the simulator's command line.</summary>
public sealed class CommandTests
{
    [Fact]
    public void ARunOfSeveralSeedsPrintsEachSeedAndASummary()
    {
        var output = new StringWriter();
        Assert.Equal(0, SimulatorCommand.Run(["--seeds", "2", "--from", "5", "--nodes", "1"], output));
        Assert.Contains("seed 5: ", output.ToString(), StringComparison.Ordinal);
        Assert.Contains("seed 6: ", output.ToString(), StringComparison.Ordinal);
        Assert.Contains("2 seeds in ", output.ToString(), StringComparison.Ordinal);
        Assert.Contains("0 seeds broke something", output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void SeedsOnSeveralThreadsAreListedInOrderWithTheTracesThatTheyHaveAlone()
    {
        var output = new StringWriter();
        Assert.Equal(0, SimulatorCommand.Run(["--seeds", "3", "--threads", "3", "--log", "--nodes", "1"], output));
        IEnumerable<string> listed = Regex.Matches(output.ToString(), @"seed (\d+): .* trace (\w+)").Select(line => line.Result("$1 $2"));
        ulong[] seeds = [1, 2, 3];
        Assert.Equal(seeds.Select(seed => $"{seed} {Simulation.Run(seed, Swarm.OfLog(seed, nodes: 1)).TraceHash:x16}"), listed);
    }

    [HeavyFact]
    public void TheSummaryListsUncoveredAndRefusedPairsOfFactors()
    {
        var output = new StringWriter();
        string others = Factors.NamesOf(Factors.All.Except([Factor.Groups, Factor.Tables]));
        Assert.Equal(0, SimulatorCommand.Run(["--seeds", "1", "--with", "groups,tables", "--without", others], output));
        Assert.Contains("462 of 463 pairs never met:", output.ToString(), StringComparison.Ordinal);
        Assert.Contains("  groups with compaction,transactions,", output.ToString(), StringComparison.Ordinal);
        Assert.Contains("refused: compaction with archive: a compacted topic", output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void TheTraceOptionPrintsTheStepsOfASeed()
    {
        var output = new StringWriter();
        Assert.Equal(0, SimulatorCommand.Run(["--seed", "5", "--trace", "--nodes", "1"], output));
        string[] lines = output.ToString().Split('\n');
        Assert.InRange(lines.Length, 100, int.MaxValue);
        Assert.Contains(lines, l => l.Contains(" 1 start 1", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.Contains(" - heal", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData]
    [InlineData("--seeds")]
    [InlineData("--seeds", "many")]
    [InlineData("--sed", "1")]
    [InlineData("--seeds", "1", "--threads", "0")]
    [InlineData("--seeds", "1", "--with", "nothing")]
    [InlineData("--seeds", "1", "--with", "queues", "--wipes")]
    public void InvalidArgumentsPrintTheUsage(params string[] args)
    {
        var output = new StringWriter();
        Assert.Equal(2, SimulatorCommand.Run(args, output));
        Assert.StartsWith("usage: ", output.ToString(), StringComparison.Ordinal);
    }
}
