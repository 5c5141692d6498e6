namespace LogBroker.Chaos;

/// <summary>Faults 3 to 5, 16 and 17: disks that lose unsynced writes, lose everything, or are restored from a stale copy.</summary>
internal static class DiskFaults
{
    private const int RecordsBetween = 300;

    public static IReadOnlyList<FaultKind> All { get; } =
    [
        new("power cut of one node", 4, (scenario, random) => CutPower(scenario, 3, ProcessFaults.Leader(scenario, random))),
        new("power cut of all nodes", 2, (scenario, random) => CutPower(scenario, 4, 1, 2, 3)),
        new("pause and power cut", 2, PauseAndPowerCut),
        new("a disk is wiped", 2, (scenario, random) => Wipe(scenario, ProcessFaults.Any(random))),
        new("a disk is rolled back", 1, (scenario, random) => RollBack(scenario, ProcessFaults.Any(random))),
    ];

    public static Fault CutPower(ChaosScenario scenario, int row, params int[] nodes) => new(
        row,
        $"power cut of {ProcessFaults.Names(nodes)}",
        () => scenario.Cluster.CutPowerAsync(nodes),
        () => Task.WhenAll(nodes.Select(scenario.Cluster.StartAsync)))
    {
        HoldMax = TimeSpan.FromSeconds(3),
        IsStandalone = nodes.Length > 1,
    };

    /// <summary>
    /// The schedule that caused a split brain elsewhere (NATS#7567): pause A, write through B and C, cut B's power, pause C, resume A,
    /// start B: A
    /// and B may elect a leader, and no acknowledged record may be missing; then resume C.
    /// </summary>
    public static Fault PauseAndPowerCut(ChaosScenario scenario, int a, int b, int c) => new(
        5,
        $"pause node {a}, power cut of node {b}, pause node {c}, resume {a}, start {b}",
        async () =>
        {
            scenario.Cluster.Pause(a);
            await scenario.ProgressAsync(RecordsBetween);
            await scenario.Cluster.CutPowerAsync(b);
            scenario.Cluster.Pause(c);
            scenario.Cluster.Resume(a);
            await scenario.Cluster.StartAsync(b);
        },
        () =>
        {
            scenario.Cluster.Resume(c);
            return Task.CompletedTask;
        })
    {
        HoldMin = TimeSpan.FromSeconds(4),
        HoldMax = TimeSpan.FromSeconds(8),
        IsStandalone = true,
    };

    /// <summary>
    /// Restarts a node on an empty disk. It cannot vote until it is readmitted, so the next disk may be lost only after that.
    /// </summary>
    public static Fault Wipe(ChaosScenario scenario, int node) => new(
        16,
        $"the disk of {ProcessFaults.Names(node)} is wiped",
        async () =>
        {
            await scenario.AllInSyncAsync();
            await scenario.Cluster.WipeAsync(node);
            await scenario.ProgressAsync(RecordsBetween);
        },
        async () =>
        {
            await scenario.Cluster.StartAsync(node);
            await scenario.AllInSyncAsync();
        })
    {
        HoldMax = TimeSpan.FromSeconds(3),
        IsStandalone = true,
    };

    /// <summary>Restarts a node on a stale copy of its disk. No record may be lost.</summary>
    public static Fault RollBack(ChaosScenario scenario, int node) => new(
        17,
        $"the disk of {ProcessFaults.Names(node)} is rolled back",
        async () =>
        {
            await scenario.AllInSyncAsync();
            await scenario.Cluster.KillAsync(node);
            await scenario.Cluster.Disks.SaveAsync(node);
            await scenario.Cluster.StartAsync(node);
            await scenario.ProgressAsync(RecordsBetween);
            await scenario.AllInSyncAsync();
            await scenario.Cluster.RollBackAsync(node);
        },
        async () =>
        {
            await scenario.Cluster.StartAsync(node);
            await scenario.AllInSyncAsync();
        })
    {
        HoldMax = TimeSpan.FromSeconds(2),
        IsStandalone = true,
    };

    private static Fault PauseAndPowerCut(ChaosScenario scenario, Random random)
    {
        int[] nodes = [1, 2, 3];
        random.Shuffle(nodes);
        return PauseAndPowerCut(scenario, nodes[0], nodes[1], nodes[2]);
    }
}
