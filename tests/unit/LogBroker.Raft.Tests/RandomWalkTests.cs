namespace LogBroker.Raft.Tests;

/// <summary>Random runs of 3 and 5 replicas, some with an observer: the invariants hold at every step, and all agree at the end.</summary>
public sealed class RandomWalkTests
{
    [Theory]
    [InlineData(3, 0, 1000, 50)]
    [InlineData(3, 1, 2000, 20)]
    [InlineData(5, 1, 3000, 15)]
    [InlineData(2, 0, 4000, 10)]
    [InlineData(1, 1, 5000, 10)]
    public void TheInvariantsHoldAtEveryStep(int voters, int observers, int firstSeed, int few)
    {
        int seeds = TestEffort.Seeds(few);
        int committed = 0, epochs = 0, truncations = 0, resets = 0, readmissions = 0, crashes = 0;
        for (int seed = firstSeed; seed < firstSeed + seeds; seed++)
        {
            Walk walk = Live(seed, voters, observers);
            committed += walk.World.Invariants.CommittedCount;
            epochs += walk.World.Invariants.EpochsLed;
            truncations += walk.Truncations;
            resets += walk.Resets;
            readmissions += walk.Readmissions;
            crashes += walk.Crashes;
        }

        string what =
            $"{committed} records, {epochs} epochs, {truncations} cuts, {resets} resets, {readmissions} readmissions, {crashes} crashes";
        TestContext.Current.TestOutputHelper?.WriteLine(what);
        Assert.True(committed > seeds && epochs > seeds && crashes > seeds, what);
        Assert.True(voters != 3 || (truncations > 0 && resets > 0 && readmissions > 0), what);
    }

    /// <summary>
    /// Reassignments to any of five nodes, cancels and deletions, among all other faults. Disks are lost only where every voter set has
    /// three nodes.
    /// </summary>
    [Theory]
    [InlineData(3, 3, 7000)]
    [InlineData(3, 1, 8000)]
    [InlineData(1, 1, 9000)]
    [Guarantee("Planned changes lose nothing")]
    public void VotersChangeAndNothingIsLostOrStuck(int voters, int targetSizeMin, int firstSeed)
    {
        int seeds = TestEffort.Seeds(8);
        int committed = 0, completions = 0, undone = 0, cancels = 0, deletions = 0;
        for (int seed = firstSeed; seed < firstSeed + seeds; seed++)
        {
            Walk walk = Live(seed, voters, observers: 0, targetSizeMin: targetSizeMin);
            committed += walk.World.Invariants.CommittedCount;
            completions += walk.World.Moves.Completions;
            undone += walk.World.Invariants.ChangesUndone;
            cancels += walk.Cancels;
            deletions += walk.World.Replicas.Sum(r => r.Deletions);
        }

        string what = $"{committed} records, {completions} outcomes, {cancels} cancels, {undone} changes undone, {deletions} deletions";
        TestContext.Current.TestOutputHelper?.WriteLine(what);
        Assert.True(committed > seeds && completions > seeds && cancels > 0 && undone > 0 && deletions > seeds, what);
    }

    [Fact]
    public void TheSameSeedGivesTheSameRun()
    {
        Assert.Equal(Live(7, 3, 1).Trace.ToHashCode(), Live(7, 3, 1).Trace.ToHashCode());
        Assert.NotEqual(Live(7, 3, 1).Trace.ToHashCode(), Live(8, 3, 1).Trace.ToHashCode());
    }

    /// <summary>
    /// Nodes are reachable, but do not announce leaders. Replicas find their leader through vote requests, and a deposed leader learns of
    /// its successor from Raft messages.
    /// </summary>
    [Fact]
    [Guarantee("A majority elects a leader")]
    public void ReplicasAgreeOnALeaderWithoutNodeHeartbeats()
    {
        for (int seed = 6000; seed < 6000 + TestEffort.Seeds(15); seed++)
        {
            Live(seed, seed % 4 == 0 ? 5 : 3, observers: 0, hasNodeLiveness: false);
        }
    }

    private static Walk Live(int seed, int voters, int observers, bool hasNodeLiveness = true, int targetSizeMin = 0)
    {
        int step = 0;
        var walk = new Walk((ulong)seed, voters, observers, targetSizeMin);
        try
        {
            for (; step < 1500; step++)
            {
                walk.Step();
            }

            Assert.True(walk.Heals(ticks: 400, hasNodeLiveness), $"the replicas do not agree:\n{walk.Describe()}");
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"seed {seed}, {voters} voters, {observers} observers, step {step}: {e.Message}", e);
        }

        return walk;
    }
}
