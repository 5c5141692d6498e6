using System.Diagnostics;
using LogBroker.Client;
using static LogBroker.Chaos.ArchiveProgram;

namespace LogBroker.Chaos;

/// <summary>Runs the loads of the other runs side by side, with <see cref="FeatureLoad"/>, while two of the nodes are killed.</summary>
internal sealed class SoakRun(ChaosScenario scenario, IReadOnlyList<RecordFlow> flows, int seed)
{
    private const int JobsPerSecond = 10;

    private static readonly TimeSpan KillIntervalMax = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan GrowthCheckedFrom = TimeSpan.FromMinutes(30);

    public static async Task<(string Report, bool IsValid)> RunAsync(int seed, TimeSpan time, string? directory, CancellationToken stop)
    {
        ScenarioSettings settings = SettingsOf(directory);
        await using var stage = await ChaosEnvironment.StartAsync(settings);
        await using var scenario = await ChaosScenario.StartAsync(settings, stage);
        await using LogBrokerClient client = Connect(stage.Cluster);
        await using var sdk = new SdkFlow(stage.Cluster);
        await using var kafka = new KafkaFlow(stage.Cluster);
        await using var workers = new JobWorkers(stage);
        var queue = new QueueRun(stage.Cluster, client, workers, seed) { JobsPerSecond = JobsPerSecond };
        var features = new FeatureLoad(stage.Cluster, client);
        var usage = new NodeUsage(stage.Cluster.Node(1).Process!.Id, client);
        await queue.CreateQueueAsync(stop);
        await Task.WhenAll(sdk.StartAsync(Deadline), kafka.StartAsync(Deadline));

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] loads = [queue.ProduceAsync(ended.Token), features.RunAsync(ended.Token), usage.RunAsync(time, ended.Token)];
        Task<int> kills;
        try
        {
            await workers.StartAsync(Deadline).WaitAsync(stop);
            kills = new SoakRun(scenario, [sdk, kafka], seed).KillAsync(time, ended.Token);
            await await Task.WhenAny([kills, .. loads]);
        }
        finally
        {
            await ended.CancelAsync();
        }

        await Task.WhenAll(loads).WaitAsync(stop);
        (string jobs, bool areJobsValid) = await queue.ReportAsync(await queue.DrainAsync(stop), await kills);
        ChaosOutcome history = await scenario.FinishAsync(new CheckOptions { AcksMin = (long)time.TotalSeconds * 10 }).WaitAsync(stop);
        string[] faults = [.. features.Faults(), .. time >= GrowthCheckedFrom ? usage.Faults() : []];
        string report = $"""
            # All features for {time.TotalMinutes:0} minutes, seed {seed}

            {string.Concat(faults.Select(fault => $"- FAILED: {fault}\n"))}
            {usage}
            {features}
            ```
            {history}```

            #{jobs}
            """;
        return (report, faults.Length == 0 && areJobsValid && history.IsValid);
    }

    private static ScenarioSettings SettingsOf(string? directory) => new()
    {
        Network = new DirectNetwork(servesKafka: true),
        Directory = directory,
        SegmentBytes = 1 << 30, // the checker reads all of this topic at the end, and each further segment would be one more descriptor
        Readers = 1,
        Writers = [new(1, true, TimeSpan.FromSeconds(30), 15), new(2, false, TimeSpan.FromSeconds(3), 5)],
        EnvironmentIn = root => new()
        {
            ["LOGBROKER__Archive__Url"] = Directory.CreateDirectory(Path.Combine(root, "archive")).FullName,
            ["LOGBROKER__Archive__UploadInterval"] = "10s",
            ["LOGBROKER__Storage__RetentionCheckInterval"] = "5s",
            ["LOGBROKER__Groups__OffsetsRetention"] = "2m",
            ["LOGBROKER__Transactions__IdExpiry"] = "2m",
            ["LOGBROKER__Limits__ProducerExpiry"] = "5m",
        },
    };

    /// <summary>Returns the number of kills. Each hits a cluster in which all replicas are in sync, and all groups get records.</summary>
    private async Task<int> KillAsync(TimeSpan time, CancellationToken stop)
    {
        var random = new Random(seed);
        var clock = Stopwatch.StartNew();
        int kills = Math.Max(2, (int)(time / KillIntervalMax));
        for (int kill = 0; kill < kills; kill++)
        {
            await WaitUntilAsync(time * (kill + 0.5) / kills);
            int node = random.Next(2, 4);
            Console.Error.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} kill -9 of node {node}");
            scenario.Note($"kill -9 of node {node}");
            await scenario.Cluster.KillAsync(node);
            await Wait.ForAsync(TimeSpan.FromSeconds(random.Next(15)), stop);
            await scenario.Cluster.StartAsync(node);
            await scenario.AllInSyncAsync();
            foreach (RecordFlow flow in flows)
            {
                Require(await flow.FlowsAsync(Deadline), $"the group of {flow.GetType().Name} gets no records after the kill");
            }

            Require(scenario.Cluster.UnexpectedEnds.Count == 0, string.Join('\n', scenario.Cluster.UnexpectedEnds));
        }

        await WaitUntilAsync(time);
        return kills;

        Task WaitUntilAsync(TimeSpan at) => Wait.ForAsync(TimeSpan.FromTicks(Math.Max(0, (at - clock.Elapsed).Ticks)), stop);
    }
}
