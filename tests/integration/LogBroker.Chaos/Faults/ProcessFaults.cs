namespace LogBroker.Chaos;

/// <summary>Faults 1, 19, 20, 30, 32 and 38: processes that exit, pause or run out of resources.</summary>
internal static class ProcessFaults
{
    public static IReadOnlyList<FaultKind> All { get; } =
    [
        new("kill -9 of a leader", 6, (scenario, random) => Kill(scenario, Leader(scenario, random))),
        new("kill -9 of any node", 3, (scenario, random) => Kill(scenario, Any(random))),
        new("kill -9 of two nodes", 2, (scenario, random) => Kill(scenario, ChaosScenario.Others(Any(random)))),
        new("kill -9 of all nodes", 1, (scenario, random) => Kill(scenario, 1, 2, 3)),
        new("SIGTERM of a leader", 3, (scenario, random) => Stop(scenario, Leader(scenario, random))),
        new("SIGSTOP of a leader", 5, (scenario, random) => Pause(scenario, 19, Leader(scenario, random))),
        new("SIGSTOP of any node", 3, (scenario, random) => Pause(scenario, 20, Any(random))),
        new("a client crashes", 3, (scenario, random) => CrashClients(scenario, random)),
        new("a consumer takes nothing", 2, (scenario, random) => HoldReader(scenario, random)),
        new("a node has no file descriptors", 2, (scenario, random) => Starvation.Descriptors(scenario, Any(random))),
        new("a node has little CPU", 2, (scenario, random) => Starvation.Cpu(scenario, Leader(scenario, random))),
        new("a second process on a directory", 1, (scenario, random) => SecondProcess(scenario, Any(random))),
    ];

    public static int Any(Random random) => random.Next(1, NodeNetwork.NodesCount + 1);

    /// <summary>The leader of a random partition, or a random node if no leader is known.</summary>
    public static int Leader(ChaosScenario scenario, Random random)
    {
        int leader = scenario.Leaders.LeaderOf(random.Next(scenario.Load.PartitionsCount));
        return leader == 0 ? Any(random) : leader;
    }

    public static Fault Kill(ChaosScenario scenario, params int[] nodes) => new(
        1,
        $"kill -9 of {Names(nodes)}",
        () => Task.WhenAll(nodes.Select(scenario.Cluster.KillAsync)),
        () => Task.WhenAll(nodes.Select(scenario.Cluster.StartAsync)));

    public static Fault Stop(ChaosScenario scenario, int node) => new(
        1,
        $"SIGTERM of {Names(node)}",
        async () =>
        {
            int code = await scenario.Cluster.StopAsync(node);
            if (code != 0)
            {
                scenario.Load.AddProblem($"node {node} ended with {code} after SIGTERM");
            }
        },
        () => scenario.Cluster.StartAsync(node));

    public static Fault Pause(ChaosScenario scenario, int row, int node) => new(
        row,
        $"SIGSTOP of {Names(node)}",
        () =>
        {
            scenario.Cluster.Pause(node);
            return Task.CompletedTask;
        },
        () =>
        {
            scenario.Cluster.Resume(node);
            return Task.CompletedTask;
        })
    {
        HoldMin = TimeSpan.FromSeconds(1),
        HoldMax = TimeSpan.FromSeconds(12),
    };

    public static Fault HoldReader(ChaosScenario scenario, Random random)
    {
        var reader = scenario.Readers[random.Next(scenario.Readers.Count)];
        return new Fault(
            20,
            $"{reader.Name} takes nothing",
            () =>
            {
                reader.Hold();
                return Task.CompletedTask;
            },
            () =>
            {
                reader.Release();
                return Task.CompletedTask;
            });
    }

    public static Fault SecondProcess(ChaosScenario scenario, int node) => new(
        38,
        $"a second process on the directory of {Names(node)}",
        async () =>
        {
            string[] words = [.. scenario.Cluster.Words(node)];
            // Use free ports, so that startup fails on the data directory and not on a port.
            Replace(words, "--grpc", "127.0.0.1:0");
            Replace(words, "--peer", "127.0.0.1:0");
            var (code, _, error) = await Shell.TryRunAsync(words[0], words[1..]);
            if (code == 0 || !error.Contains("LOCK", StringComparison.OrdinalIgnoreCase))
            {
                scenario.Load.AddProblem($"a second process on the directory of node {node} ended with {code}: {error}");
            }
        },
        Fault.Nothing)
    {
        HoldMax = TimeSpan.FromSeconds(0.5),
    };

    public static string Names(params int[] nodes) => nodes.Length == 1 ? $"node {nodes[0]}" : $"nodes {string.Join(", ", nodes)}";

    private static Fault CrashClients(ChaosScenario scenario, Random random)
    {
        var writer = scenario.Writers[random.Next(scenario.Writers.Count)];
        var reader = scenario.Readers[random.Next(scenario.Readers.Count)];
        long[] places = [.. Enumerable.Range(0, scenario.Load.PartitionsCount).Select(p => random.NextInt64(reader.NextOf(p) + 1))];
        return new Fault(
            20,
            $"writer {writer.Settings.Id} crashes, {reader.Name} starts anew at {string.Join(' ', places)}",
            () =>
            {
                writer.Crash();
                reader.RestartAt(places);
                return Task.CompletedTask;
            },
            Fault.Nothing);
    }

    private static void Replace(string[] words, string flag, string value) => words[Array.IndexOf(words, flag) + 1] = value;
}
