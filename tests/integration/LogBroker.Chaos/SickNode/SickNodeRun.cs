namespace LogBroker.Chaos;

/// <summary>Degrades one node at a time, and measures the longest pause that clients see meanwhile.</summary>
internal static class SickNodeRun
{
    /// <summary>Long enough for the node to notice its fault and react.</summary>
    private static readonly TimeSpan HoldMin = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(90);

    private static readonly (string Name, Func<ChaosEnvironment, int, Task> Begin)[] Faults =
    [
        ("cut off", (stage, node) => stage.Cluster.Network.IsolateAsync(node)),
        ("disk full", (stage, node) => Task.Run(() => stage.SlowDisk!.Delay(node, SlowDisk.Full))),
        ("syncs hang", (stage, node) => Task.Run(() => stage.SlowDisk!.Delay(node, SlowDisk.SyncsHang))),
        ("writes hang", (stage, node) => Task.Run(() => stage.SlowDisk!.Delay(node, SlowDisk.Hangs))),
        ("paused", (stage, node) => Task.Run(() => stage.Cluster.Pause(node))),
        ("new disk, cut off", ReplaceDiskAsync),
    ];

    public static async Task<(string Report, bool IsValid)> RunAsync(int seed, string only, string? directory, CancellationToken stop)
    {
        var faults = Array.FindAll(Faults, f => f.Name.Contains(only, StringComparison.OrdinalIgnoreCase));
        if (faults.Length == 0)
        {
            throw new InvalidOperationException($"--only {only}: the faults are {string.Join("; ", Faults.Select(f => f.Name))}");
        }

        await using var stage = await ChaosEnvironment.StartAsync(
            new ScenarioSettings { Network = new ProxyNetwork { ServesKafka = true }, HasSlowDisk = true, Directory = directory });
        await using var sdk = new SdkFlow(stage.Cluster);
        await using var kafka = new KafkaFlow(stage.Cluster);
        RecordFlow[] flows = [sdk, kafka];
        await Task.WhenAll(flows.Select(f => f.StartAsync(SettleTime)));
        List<string> lines = [$"# One sick node, seed {seed}", "", "| fault | node | SDK | Confluent.Kafka |", "|---|---|---|---|"];
        bool isValid = true;
        foreach ((int turn, var fault) in faults.Index())
        {
            int node = (int)((uint)(seed + turn) % NodeNetwork.NodesCount) + 1;
            await Task.WhenAll(flows.Select(f => f.SettleAsync(node, SettleTime))).WaitAsync(stop);
            Array.ForEach(flows, f => f.ForgetPauses());
            await fault.Begin(stage, node);
            await Task.Delay(HoldMin, stop); // because the fault must last
            await Task.WhenAll(flows.Select(f => f.FlowsAsync(2 * f.PauseMax))).WaitAsync(stop);
            isValid &= flows.All(f => f.LongestPause <= f.PauseMax);
            lines.Add($"| {fault.Name} | {node} | {string.Join(" | ", flows.Select(PauseOf))} |");
            Console.Error.WriteLine(lines[^1]);
            lines.AddRange(stage.Cluster.UnexpectedEnds);
            isValid &= stage.Cluster.UnexpectedEnds.Count == 0;
            stage.SlowDisk!.Delay(node, 0);
            await stage.Cluster.Network.HealAsync(isLate: true);
            await stage.Cluster.ReviveAsync();
        }

        return (string.Join('\n', lines) + "\n", isValid);
    }

    private static string PauseOf(RecordFlow flow) =>
        FormattableString.Invariant($"paused {flow.LongestPause.TotalSeconds:0.0} s, of {flow.PauseMax.TotalSeconds} s allowed");

    private static async Task ReplaceDiskAsync(ChaosEnvironment stage, int node)
    {
        await stage.Cluster.WipeAsync(node);
        await stage.Cluster.Network.IsolateAsync(node);
        await stage.Cluster.StartAsync(node);
    }
}
