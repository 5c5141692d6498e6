using LogBroker.TestKit;

namespace LogBroker.Simulator.Injected.Tests;

/// <summary>
/// The simulator must find each injected bug within a given number of seeds of one fault mix. A bug has the number of its script in
/// docs/internals/replication.md; <see cref="InjectedBugs"/> lists those from 101 on.
/// Bugs that random seeds reach too rarely are left out: S7 takes hundreds of seeds, the Raft core's tests run the scripts of S24 to S26,
/// S36, S41, S55 and 147, and S22 and S46 have scenarios. Also left out are the bugs in files and recovery (S11, S19 to S21), and
/// those of a single voter that loses its state store (S28, S44).
/// </summary>
public sealed class InjectedBugTests
{
    /// <summary>
    /// The bug, the fault mix, the seed that last found the bug and is tried first, and the number of seeds to try after it.
    /// </summary>
    public static TheoryData<int, string, int, int> Bugs => new()
    {
        { 1, "any", 3, 10 },
        { 2, "any", 2, 10 },
        { 3, "any", 1, 10 },
        { 4, "any", 3, 20 },
        { 5, "elections", 4, 30 },
        { 6, "any", 53, 93 },
        { 8, "any", 6, 20 },
        { 9, "any", 38, 66 },
        { 10, "wipes", 10, 336 },
        { 12, "any", 6, 30 },
        { 13, "elections", 14, 135 },
        { 14, "any", 3, 20 },
        { 15, "any", 4, 20 },
        { 16, "elections", 8, 30 },
        { 17, "wipes", 8, 40 },
        { 18, "wipes", 8, 40 },
        { 23, "wipes", 7, 60 },
        { 101, "groups", 3, 10 },
        { 102, "groups", 1, 20 },
        { 103, "groups", 1, 10 },
        { 104, "tables", 67, 174 },
        { 105, "tables", 3, 516 },
        { 106, "tables", 1, 20 },
        { 107, "tables", 3, 10 },
        { 108, "tables", 12, 117 },
        { 109, "groups", 1, 20 },
        { 110, "any", 2, 20 },
        { 111, "memory", 36, 135 },
        { 112, "copies", 4, 48 },
        { 113, "tables", 28, 100 },
        { 29, "membership", 1, 40 },
        { 30, "membership", 1, 40 },
        { 31, "membership", 1, 40 },
        { 131, "membership", 1, 40 },
        { 32, "membership", 1, 40 },
        { 132, "membership", 1, 40 },
        { 33, "membership", 1, 40 },
        { 34, "membership", 6, 40 },
        { 35, "membership", 412, 819 },
        { 37, "membership", 2, 40 },
        { 38, "membership", 1, 40 },
        { 39, "membership", 5, 40 },
        { 40, "membership", 1, 40 },
        { 42, "membership", 1, 40 },
        { 43, "membership", 1, 40 },
        { 45, "membership", 24, 40 },
        { 47, "membership", 6, 138 },
        { 161, "recovery", 1, 20 },
        { 162, "recovery", 1, 20 },
        { 163, "recovery", 3, 40 },
        { 164, "recovery", 7, 200 },
        { 202, "transactions", 1, 200 },
        { 203, "transactions", 1, 200 },
        { 205, "transactions", 55, 200 },
        { 206, "transactions", 6, 200 },
        { 208, "transactions", 34, 200 },
        { 209, "transactions", 87, 200 },
        { 210, "transactions", 1, 200 },
        { 211, "transactions", 5, 200 },
        { 212, "transactions", 5, 200 },
        { 213, "transactions", 2, 200 },
        { 301, "queues", 1, 200 },
        { 303, "queues", 66, 200 },
        { 304, "queues", 2, 200 },
        { 310, "queues", 3, 200 },
        { 316, "queues", 4, 200 },
        { 317, "queues", 2, 200 },
        { 402, "archive", 10, 100 },
        { 405, "archive", 4, 100 },
        { 409, "archive", 4, 100 },
        { 414, "archive", 3, 100 },
    };

    [Theory]
    [MemberData(nameof(Bugs))]
    public void TheSimulatorFindsTheBug(int script, string mixture, int first, int seedsMax) =>
        AssertIsFound(script, seed => SwarmOf(mixture, seed), first, Enumerable.Range(1, seedsMax), name => name != "SimulatorWorks");

    /// <summary>These bugs need several features or events at once. Each must violate the expected invariant.</summary>
    [Theory]
    [InlineData(501, 91, "AckedIsKept")]
    [InlineData(502, 54, "StoredStaysReadable")]
    [InlineData(503, 126, "StoredStaysReadable")]
    [InlineData(504, 21, "EndsByTimeout")]
    [InlineData(505, 30, "FullDiskGetsRoom")]
    [InlineData(701, 19, "Converges")]
    [InlineData(801, 2, "SnapshotIsReplay")]
    [InlineData(901, 31, "LastCopyIsKept")]
    [InlineData(902, 4, "LastCopyIsKept")]
    [InlineData(907, 6, "NoWrongByte")]
    [Guarantee("Only a rule or a command deletes records")]
    public void ASeedOfTheDefaultMixFindsTheBug(int script, int first, string invariant)
    {
        IEnumerable<int> seeds = Enumerable.Range(1, 1_000).Where(seed => MayFind(script, DefaultMix.Of((ulong)seed)));
        AssertIsFound(script, DefaultMix.Of, first, seeds, name => name == invariant);
    }

    /// <summary>Two ways to lose a record that has an intact copy. With 56, the doubt is stored but ignored.</summary>
    [Theory]
    [InlineData(905, 18, "IntactCopyIsKept")]
    [InlineData(906, 34, "CommittedIsDurable")]
    [InlineData(56, 34, "LeaderCompleteness")]
    public void DamageOnSeveralNodesFindsTheBug(int script, int first, string invariant) =>
        AssertIsFound(script, Swarm.OfDamage, first, Enumerable.Range(1, 500), name => name == invariant);

    /// <summary>False for a seed that lacks the factors that a bug needs. Skipping those saves time.</summary>
    private static bool MayFind(int script, Swarm swarm) => script switch
    {
        501 => swarm is { ArchivesTopics: true, RestoresAllNodes: true },
        502 => swarm is { ArchivesTopics: true, LosesMajority: true },
        503 => swarm is { Archive: not null, LosesMajority: true } && (swarm.Compacts || swarm.TableReaders > 0),
        504 => swarm is { Transactions: not null, HasOfflinePartition: true },
        701 => swarm is { Nodes: > 1, Network.Loss: > 0, SweepTicks: < SimCluster.SweepTicksUsual },
        801 => swarm is { SnapshotPartBytes: not null, Nodes: > 1 },
        901 or 902 or 907 => swarm.HasDamagedPartition,
        _ => swarm is { Queues: not null, FillsDisksWithBacklog: true },
    };

    private static void AssertIsFound(
        int script, Func<ulong, Swarm> mixture, int first, IEnumerable<int> seeds, Func<string, bool> isExpected)
    {
        SimulationResult? found;
        InjectedBugs.Present = script;
        try
        {
            found = seeds.Prepend(first)
                .Select(seed => Simulation.Run((ulong)seed, mixture((ulong)seed)))
                .FirstOrDefault(result => result.Violation is { } violation && isExpected(violation.Name));
        }
        finally
        {
            InjectedBugs.Present = 0;
        }

        Assert.True(found is not null, $"S{script} was not found in {seeds.Count()} seeds");
        TestContext.Current.TestOutputHelper?.WriteLine($"S{script}: seed {found.Seed}, {found.Violation!.Name}");

        // The same seed must pass without the injected bug.
        Assert.Null(Simulation.Run(found.Seed, mixture(found.Seed)).Violation);
    }

    private static Swarm SwarmOf(string mixture, ulong seed) => mixture switch
    {
        "wipes" => Swarm.OfWipes(seed),
        "copies" => Swarm.OfCopies(seed),
        "elections" => Swarm.OfElections(seed),
        "groups" => Swarm.OfGroups(seed),
        "tables" => Swarm.OfTables(seed),
        "memory" => Swarm.OfMemory(seed),
        "membership" => MembershipMix.Of(seed),
        "recovery" => MajorityLoss.SwarmOf(seed),
        "transactions" => TransactionMix.Of(seed),
        "archive" => ArchiveMix.Of(seed),
        "queues" => QueueMix.Of(seed),
        _ => Swarm.OfLog(seed, nodes: 3),
    };
}
