using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>The first seeds of each fault mix. <c>.ci/run --full</c> draws other ones.</summary>
[Trait(TestTraits.Category, TestTraits.Sampled)]
public sealed class SeedTests
{
    private static readonly int SeedsPerCase = TestEffort.Sample(10);

    public static TheoryData<ulong> FirstSeeds => [.. Enumerable.Range(0, 4).Select(i => (ulong)(1 + (i * SeedsPerCase)))];

    [Theory]
    [MemberData(nameof(FirstSeeds))]
    [Guarantee("Acknowledged means durable")]
    [Guarantee("Consumers see committed records in order")]
    [Guarantee("Damage is repaired from any replica")]
    [Guarantee("A majority elects a leader")]
    public void InvariantsHoldWithAllFeaturesAndFaults(ulong first)
    {
        SimulationResult[] results = RunAll(first, DefaultMix.Of);

        // A run in which nothing happened would prove nothing.
        Assert.InRange(results.Sum(r => r.Acknowledged), 40 * SeedsPerCase, int.MaxValue);
        Assert.InRange(results.Sum(r => r.Elections), 4 * SeedsPerCase, int.MaxValue);
        Assert.InRange(results.Sum(r => r.Faults.Values.Sum()), 4 * SeedsPerCase, int.MaxValue);
    }

    [Fact]
    public void InvariantsHoldWhenMachinesAreSuspended()
    {
        var narrowing = new Narrowing { With = new HashSet<Factor> { Factor.Suspensions } };
        SimulationResult[] results = RunAll(1, seed => DefaultMix.Of(seed, narrowing));
        Assert.InRange(results.Sum(r => r.Faults.GetValueOrDefault("suspension")), SeedsPerCase / 2, int.MaxValue);
    }

    /// <summary>
    /// Under any coordinator, a partition has one owner at a time, old epochs cannot commit, committed offsets never move back, and no
    /// record is skipped.
    /// </summary>
    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public void InvariantsHoldWithConsumerGroups()
    {
        ClientCounts done = Done(RunAll(1, Swarm.OfAllGroups));
        Assert.InRange(done.GroupCommits, 20 * SeedsPerCase, long.MaxValue);
        Assert.InRange(done.Moves, 4 * SeedsPerCase, long.MaxValue);
        Assert.InRange(done.Fenced, 4 * SeedsPerCase / 5, long.MaxValue);
    }

    /// <summary>
    /// Tables match their logs, linearizable reads see all acknowledged writes, and a conditional append succeeds at most once.
    /// </summary>
    [Fact]
    [Guarantee("A table equals its log")]
    public void InvariantsHoldWithTablesAndConditionalAppends()
    {
        ClientCounts done = Done(RunAll(1, Swarm.OfTables));
        Assert.InRange(done.TableResponses, 80 * SeedsPerCase, long.MaxValue);
        Assert.InRange(done.ConditionsHeld, 40 * SeedsPerCase, long.MaxValue);
        Assert.InRange(done.ConditionsRefused, 8 * SeedsPerCase, long.MaxValue);
    }

    /// <summary>Transactions are atomic, copy each input once, and never hang.</summary>
    [Fact]
    [Guarantee("A transaction is atomic")]
    public void InvariantsHoldWithTransactions()
    {
        ClientCounts done = Done(RunAll(1, TransactionMix.Of));
        Assert.InRange(done.TransactionsCommitted, 10 * SeedsPerCase, long.MaxValue);
        Assert.InRange(done.TransactionsAborted, 2 * SeedsPerCase, long.MaxValue);
    }

    /// <summary>A queue loses nothing, gives a record to one worker at a time, keeps keys in order, and writes one dead letter.</summary>
    [Fact]
    [Guarantee("A queue gives a record to one worker at a time")]
    public void InvariantsHoldWithQueues()
    {
        ClientCounts done = Done(RunAll(1, QueueMix.Of));
        Assert.InRange(done.QueueDeliveries, 100 * SeedsPerCase, long.MaxValue);
        Assert.InRange(done.DeadLetters, 2 * SeedsPerCase, long.MaxValue);
        Assert.InRange(Math.Min(done.ExpiredJobs, done.CancelledJobs), SeedsPerCase, long.MaxValue);
        Assert.InRange(done.QueueTakeovers, 3 * SeedsPerCase, long.MaxValue);
    }

    /// <summary>With a store that fails, no record leaves the disks before it is archived, and no reader skips one.</summary>
    [Fact]
    public void InvariantsHoldWithTheArchive()
    {
        ClientCounts done = Done(RunAll(1, ArchiveMix.Of));
        Assert.InRange(done.Uploads, 10 * SeedsPerCase, long.MaxValue);
        Assert.InRange(done.Downloads, 10 * SeedsPerCase, long.MaxValue);
    }

    /// <summary>A lost majority: the survivors serve what they have, old directories are fenced, and all replicas return.</summary>
    [Fact]
    public void InvariantsHoldWhenTheLastCopyIsRecovered() =>
        Assert.InRange(RunAll(1, MajorityLoss.SwarmOf).Sum(r => r.Acknowledged), 40 * SeedsPerCase, int.MaxValue);

    /// <summary>Compacted topics: replicas compact at different times, and no newest record of a key is ever gone.</summary>
    [Fact]
    [Guarantee("Only a rule or a command deletes records")]
    public void InvariantsHoldWithCompaction()
    {
        Assert.InRange(RunAll(1, Swarm.OfCompaction).Sum(r => r.Compactions), 4 * SeedsPerCase, int.MaxValue);
    }

    /// <summary>With durability=memory, a power cut of a majority may lose records, but must break no other invariant.</summary>
    [Fact]
    [Guarantee("Acknowledged means durable")]
    public void InvariantsHoldWhenPowerCutsLoseRecordsOfMemoryTopics()
    {
        Assert.InRange(RunAll(1, Swarm.OfMemory).Sum(r => r.Lost), 4 * SeedsPerCase, int.MaxValue);
    }

    /// <summary>Nodes come and go and partitions move, under all other faults: nothing is lost, and every change ends.</summary>
    [Fact]
    public void InvariantsHoldWhenVotersChange()
    {
        SimulationResult[] results = RunAll(1, MembershipMix.Of, (SeedsPerCase + 1) / 2);
        MoveCounts done = results.Aggregate(default(MoveCounts), (sum, result) => sum.Plus(result.Moves));
        Assert.InRange(done.Finished, 2 * results.Length, long.MaxValue);
        Assert.InRange(done.Deleted, results.Length, long.MaxValue);
        Assert.InRange(done.Added, results.Length, long.MaxValue);
        Assert.InRange(done.Removed, results.Length / 2, long.MaxValue);
        Assert.Equal(results[0].TraceHash, Simulation.Run(1, MembershipMix.Of(1), keptLines: 5).TraceHash);
    }

    [Theory]
    [InlineData(2UL, 3)]
    [HeavyData(7UL, 3)]
    [HeavyData(31UL, 5)]
    [HeavyData(44UL, 1)]
    public void TheSameSeedTwiceGivesTheSameTrace(ulong seed, int nodes)
    {
        var narrowing = new Narrowing { Nodes = nodes, With = new HashSet<Factor> { Factor.Index, Factor.RecreatedTopics } };
        SimulationResult first = Simulation.Run(seed, DefaultMix.Of(seed, narrowing));
        SimulationResult second = Simulation.Run(seed, DefaultMix.Of(seed, narrowing), keptLines: 5);
        Assert.Null(first.Violation);
        Assert.Equal(first.TraceHash, second.TraceHash);
        Assert.Equal(first.Steps, second.Steps);
        Assert.NotEqual(first.TraceHash, Simulation.Run(seed + 1, DefaultMix.Of(seed + 1, narrowing)).TraceHash);
    }

    [HeavyTheory]
    [InlineData(3UL)]
    [InlineData(12UL)]
    public void TheSameSeedTwiceGivesTheSameTraceWithGroupsAndTables(ulong seed)
    {
        foreach (Swarm swarm in new[] { Swarm.OfAllGroups(seed), Swarm.OfTables(seed) })
        {
            SimulationResult first = Simulation.Run(seed, swarm);
            SimulationResult second = Simulation.Run(seed, swarm, keptLines: 5);
            Assert.Null(first.Violation);
            Assert.Equal((first.TraceHash, first.Steps, first.Clients), (second.TraceHash, second.Steps, second.Clients));
        }
    }

    [Fact]
    [Guarantee("Only a rule or a command deletes records")]
    public void TheSeedsDrawEveryKindOfFault()
    {
        Swarm[] swarms = [.. Enumerable.Range(1, 200).Select(s => DefaultMix.Of((ulong)s))];
        Assert.All(
            new Func<Swarm, double>[]
            {
                s => s.CrashesPerSecond, s => s.CrashesInOperations, s => s.CrashesOfAll, s => s.StopsPerSecond, s => s.PausesPerSecond,
                s => s.PartitionsPerSecond, s => s.OneWay, s => s.LinkResetsPerSecond, s => s.ClogsPerSecond, s => s.SwizzlesPerSecond,
                s => s.ClockJumpsPerSecond, s => s.SlowDisksPerSecond, s => s.FailedSyncsPerSecond, s => s.FullDisksPerSecond,
                s => s.Wipes, s => s.Restores, s => s.Flips, s => s.Network.Loss, s => s.Network.Duplication, s => s.Network.Reordering,
                s => s.ClientLoss, s => s.ChangesPerSecond, s => s.Members, s => s.TableReaders, s => s.Conditionals,
                s => s.IsInMemory ? 1 : 0, s => s.OldVersions, s => s.SurvivorDownSeconds,
                s => s.LostFiles, s => s.ReadErrors, s => s.WrongClocks, s => s.SuspensionsPerSecond,
            },
            rate => Assert.InRange(swarms.Count(s => rate(s) > 0), 10, 190));
        Assert.Contains(swarms, s => s.Losses.Contains(LossMode.Torn) && s.Losses.Contains(LossMode.Reordered));
        Assert.Equal([1, 2, 3, 4, 5], swarms.Select(s => s.Nodes).Distinct().Order());
    }

    private static SimulationResult[] RunAll(ulong first, Func<ulong, Swarm> mixture, int? seeds = null)
    {
        // xunit runs the tests of a class one after the other, so this class would otherwise keep to one core.
        ulong count = (ulong)(seeds ?? SeedsPerCase);
        var results = new List<SimulationResult>();
        SimulationResult Run(ulong seed) => Simulation.Run(seed, mixture(seed));
        foreach (SimulationResult result in ParallelSeeds.Run(first, count, Environment.ProcessorCount, Run))
        {
            Assert.True(result.Violation is null, $"seed {result.Seed}: {result.Violation?.Message}");
            results.Add(result);
        }

        return [.. results];
    }

    private static ClientCounts Done(SimulationResult[] results) =>
        results.Aggregate(default(ClientCounts), (done, result) => done.Plus(result.Clients));
}
