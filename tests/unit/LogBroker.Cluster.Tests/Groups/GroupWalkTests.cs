namespace LogBroker.Cluster.Tests;

/// <summary>
/// Random runs of groups. No two members ever consider the same partition theirs, only the owner commits and never in an old epoch, the
/// state machine can be rebuilt from its records, and all members reach their target assignment once the faults stop.
/// </summary>
public sealed class GroupWalkTests
{
    [Theory]
    [InlineData(1, 40)]
    [InlineData(10_000, 40)]
    [Trait(TestTraits.Category, TestTraits.Sampled)]
    [Guarantee("Consumers see committed records in order")]
    public void TheInvariantsHoldAtEveryStep(int firstSeed, int few)
    {
        int seeds = TestEffort.Sample(few);
        int commits = 0, refusals = 0, failovers = 0, fences = 0, moves = 0, replacements = 0;
        for (int seed = firstSeed; seed < firstSeed + seeds; seed++)
        {
            GroupWalk walk = Live((ulong)seed);
            commits += walk.Commits;
            refusals += walk.Refusals;
            failovers += walk.Failovers;
            fences += walk.Fences;
            moves += walk.Moves;
            replacements += walk.Replacements;
        }

        string what = $"{commits} commits, {refusals} refusals, {failovers} failovers, {fences} fences, {moves} changes of members, "
            + $"{replacements} replacements";
        TestContext.Current.TestOutputHelper?.WriteLine(what);
        Assert.True(commits > seeds && refusals > seeds && failovers > seeds, what);
        Assert.True(fences > 0 && moves > 10 * seeds && replacements > seeds / 4, what);
    }

    private static GroupWalk Live(ulong seed)
    {
        int step = 0;
        try
        {
            var walk = new GroupWalk(seed);
            for (; step < 600; step++)
            {
                walk.Step();
            }

            walk.Stabilize();
            RequireBalance(walk);
            return walk;
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"seed {seed}, step {step}: {e.Message}", e);
        }
    }

    private static void RequireBalance(GroupWalk walk)
    {
        int[] loads = [.. walk.Machine.DescribeAt(0).Members.Select(m => m.Held.Sum(t => t.Partitions.Count))];
        if (walk.AreEqual && loads.Length > 0)
        {
            Assert.True(loads.Max() - loads.Min() <= 1, $"uneven: {string.Join(' ', loads)}");
        }
    }
}
