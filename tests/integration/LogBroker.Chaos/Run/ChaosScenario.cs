namespace LogBroker.Chaos;

/// <summary>
/// Three nodes under load on a dedicated topic, with a recorded history. The caller injects faults. The scenario then heals the cluster,
/// reads all replicas and checks the history. Not thread-safe.
/// </summary>
internal sealed class ChaosScenario : IAsyncDisposable
{
    private static readonly TimeSpan LeaderTime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ProgressTime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(60);

    private readonly ScenarioSettings _settings;
    private readonly ChaosEnvironment _stage;
    private readonly bool _ownsStage;
    private readonly CancellationTokenSource _stopWriting = new();
    private readonly CancellationTokenSource _stopReading = new();
    private readonly List<Task> _writing = [];
    private readonly List<Task> _reading = [];

    private ChaosScenario(ScenarioSettings settings, ChaosEnvironment stage, bool ownsStage)
    {
        _settings = settings;
        _stage = stage;
        _ownsStage = ownsStage;
        Recorder = new HistoryRecorder(TimeProvider.System);
        Load = new LoadContext(stage.Cluster, Recorder, stage.NewTopic(), settings.Partitions);
        Leaders = new LeaderWatch(Load);
        Writers = [.. settings.Writers.Select(writer => new ChaosWriter(Load, writer))];
        Readers = [.. Enumerable.Range(1, settings.Readers).Select(i => new ChaosReader(Load, $"reader {i}"))];
    }

    public ChaosCluster Cluster => _stage.Cluster;

    public string Topic => Load.Topic;

    public HistoryRecorder Recorder { get; }

    public LoadContext Load { get; }

    public LeaderWatch Leaders { get; }

    public IReadOnlyList<ChaosWriter> Writers { get; }

    public IReadOnlyList<ChaosReader> Readers { get; }

    /// <summary>Delays the nodes' fsyncs; null if the scenario has no slow disk.</summary>
    public SlowDisk? SlowDisk => _stage.SlowDisk;

    /// <summary>Creates the topic, starts the load and waits until it makes progress.</summary>
    /// <param name="settings">The scenario's settings.</param>
    /// <param name="stage">A shared cluster that outlives the scenario; null to start a private one.</param>
    public static async Task<ChaosScenario> StartAsync(ScenarioSettings settings, ChaosEnvironment? stage = null)
    {
        var scenario = new ChaosScenario(settings, stage ?? await ChaosEnvironment.StartAsync(settings), ownsStage: stage is null);
        try
        {
            await scenario.Load.MakeTopicAsync(settings.SegmentBytes, LeaderTime);
            scenario.BeginLoad();
            await scenario.ProgressAsync(10 * settings.Partitions);
            await scenario.Leaders.AllKnownAsync(LeaderTime);
            return scenario;
        }
        catch (Exception e)
        {
            string logs = scenario.TailOfLogs();
            await scenario.DisposeAsync();
            throw new InvalidOperationException($"the scenario did not begin: {e.Message}\n{logs}", e);
        }
    }

    /// <summary>The node that leads a partition now, as far as it is known.</summary>
    public async Task<int> LeaderAsync(int partition = 0)
    {
        await Wait.UntilAsync(
            () => Leaders.LeaderOf(partition) is var leader && leader != 0 && Cluster.Node(leader).IsUp,
            LeaderTime,
            () => $"partition {partition} has a leader that is up");
        return Leaders.LeaderOf(partition);
    }

    /// <summary>Waits until a partition has a running leader with a higher epoch than this.</summary>
    public Task NewLeaderAsync(int epoch, int partition = 0) => Wait.UntilAsync(
        () => Leaders.EpochOf(partition) > epoch && Cluster.Node(Leaders.LeaderOf(partition)).IsUp,
        LeaderTime,
        () => $"partition {partition} has a leader of an epoch above {epoch}; known is {Leaders.EpochOf(partition)}");

    /// <summary>The two other nodes.</summary>
    public static int[] Others(int node) => [.. Enumerable.Range(1, NodeNetwork.NodesCount).Where(other => other != node)];

    /// <summary>Waits until this many more records are acknowledged.</summary>
    public Task ProgressAsync(int records)
    {
        long goal = Load.Acked + records;
        return Wait.UntilAsync(() => Load.Acked >= goal, ProgressTime, () => $"{records} more are acknowledged ({Load.Acked} of {goal})");
    }

    /// <summary>Waits until a node has every record acknowledged so far.</summary>
    public Task InSyncAsync(int node) => new SyncProbe(Load).CaughtUpAsync(node, CatchUpTime);

    /// <summary>Waits until every replica can vote and has every acknowledged record, so that one disk may be lost.</summary>
    public async Task AllInSyncAsync()
    {
        foreach (var node in Cluster.Nodes)
        {
            await InSyncAsync(node.Id);
        }

        await new SyncProbe(Load).ReadmittedAsync(CatchUpTime);
    }

    /// <summary>Records a fault in the history.</summary>
    public void Note(string fault) => Recorder.Mark(OpAction.Fault, fault);

    /// <summary>Heals, waits for service, stops the load, reads all replicas and checks the history.</summary>
    public async Task<ChaosOutcome> FinishAsync(CheckOptions minimum)
    {
        long endedFaultsNs = Recorder.ElapsedNs;
        await Cluster.Network.HealAsync(isLate: true);
        await TryAsync(Cluster.ReviveAsync, "the start of all nodes");
        foreach (var reader in Readers)
        {
            reader.Release();
        }

        await TryAsync(() => ProgressAsync(30 * _settings.Partitions), "service after all faults were healed");
        Recorder.Mark(OpAction.Quiet, "all faults are healed");
        await TryAsync(() => ProgressAsync(30 * _settings.Partitions), "service in quiet");
        await _stopWriting.CancelAsync();
        await TryAsync(() => Task.WhenAll(_writing), "the end of all writers");
        var replicas = await new FinalReads(Load).ReadAsync(CatchUpTime);
        await TryAsync(() => ChaosReader.CaughtUpAsync(Readers, replicas, CatchUpTime), "readers at the end");
        await _stopReading.CancelAsync();
        await TryAsync(() => Task.WhenAll(_reading).WaitAsync(CatchUpTime), "the end of all readers");
        foreach (string end in Cluster.UnexpectedEnds)
        {
            Load.AddProblem(end);
        }

        var options = minimum with
        {
            Replicas = replicas,
            ReplicaReadsMin = NodeNetwork.NodesCount * _settings.Partitions,
            PlainWriters = _settings.Writers.Where(writer => !writer.IsIdempotent).Select(writer => writer.Id).ToHashSet(),
            RealtimeLagMaxNs = (long)CatchUpTime.TotalNanoseconds,
        };
        var report = HistoryChecker.Check(Recorder.History, options);
        return new ChaosOutcome(report, Load.Problems, Load.Outcomes, Unavailability.Of(Recorder.History, endedFaultsNs), TailOfLogs());
    }

    /// <summary>The tails of the nodes' logs, for a failure message.</summary>
    public string TailOfLogs() => string.Join('\n', Cluster.Nodes.Select(node => $"--- node {node.Id}\n{node.Process?.LastLines}"));

    public async ValueTask DisposeAsync()
    {
        await _stopWriting.CancelAsync();
        await _stopReading.CancelAsync();
        if (_ownsStage)
        {
            await _stage.DisposeAsync();
        }
    }

    private void BeginLoad()
    {
        _writing.AddRange(Writers.Select(writer => Task.Run(() => writer.RunAsync(_stopWriting.Token))));
        _reading.AddRange(Readers.Select(reader => Task.Run(() => reader.RunAsync(_stopReading.Token))));
        _reading.AddRange(Cluster.Nodes.Select(node => Task.Run(() => new ReplicaReader(Load, node.Id).RunAsync(_stopReading.Token))));
        _reading.Add(Task.Run(() => Leaders.RunAsync(_stopReading.Token)));
    }

    private async Task TryAsync(Func<Task> step, string what)
    {
        try
        {
            await step();
        }
        catch (Exception e) when (e is TimeoutException or InvalidOperationException)
        {
            Load.AddProblem($"{what}: {e.Message}");
        }
    }
}
