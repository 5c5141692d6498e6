namespace LogBroker.Cluster.Tests;

/// <summary>
/// Random runs of classic groups. Each partition has one owner that may commit, generations only rise, the state machine can be rebuilt
/// from its record, and all requests complete once the faults stop.
/// </summary>
public sealed class ClassicWalkTests
{
    [Fact]
    public void TheInvariantsHoldAtEveryStep()
    {
        int seeds = TestEffort.Seeds(150);
        int generations = 0, failovers = 0, fenced = 0;
        for (int seed = 1; seed <= seeds; seed++)
        {
            ClassicWalk walk = Live((ulong)seed);
            generations += walk.Generations;
            failovers += walk.Failovers;
            fenced += walk.Fenced;
        }

        string what = $"{generations} generations, {failovers} failovers, {fenced} fenced instances";
        TestContext.Current.TestOutputHelper?.WriteLine(what);
        Assert.True(generations > 5 * seeds && failovers > seeds && fenced > 0, what);
    }

    private static ClassicWalk Live(ulong seed)
    {
        int step = 0;
        try
        {
            var walk = new ClassicWalk(seed);
            for (; step < 600; step++)
            {
                walk.Step();
            }

            walk.Stabilize();
            return walk;
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"seed {seed}, step {step}: {e.Message}", e);
        }
    }
}
