using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Systems.LogBroker;

/// <summary>One run of the SDK against nodes that were started for it. Used by one caller at a time.</summary>
internal sealed class RunningLogBroker : IRunningSystem
{
    private readonly string _directory;
    private readonly IProcessStarter _processes;
    private readonly LogBrokerNodes _nodes;

    public RunningLogBroker(LogBrokerNodes nodes, string directory, Scenario scenario, IProcessStarter processes)
    {
        _nodes = nodes;
        _directory = directory;
        _processes = processes;
        Configuration = SdkLoads.Configuration(scenario);
    }

    public required string LoadFile { get; init; }

    public required Func<CancellationToken, Task> DropPageCache { get; init; }

    public IReadOnlyList<int> ProcessIds => _nodes.ProcessIds;

    public TimeSpan StartTime => _nodes.StartTime;

    public string Version => _nodes.Version;

    public string Configuration { get; }

    /// <summary>Not stored, because a restart changes the node's port.</summary>
    private SdkLoads Loads => new(LoadFile, _nodes.Servers, LogBrokerNodes.Topic, _directory, _processes);

    public Task<ClientResult?> PrepareAsync(string client, Scenario scenario, CancellationToken cancellationToken) =>
        Loads.PrepareAsync(scenario, cancellationToken);

    public async Task<ClientResult> RunAsync(string client, Scenario scenario, CancellationToken cancellationToken)
    {
        if (scenario.ColdCache)
        {
            await DropPageCache(cancellationToken);
        }

        switch (scenario.Kind)
        {
            case LoadKind.Failover:
                return await NodeLoads.FailoverAsync(_nodes, Loads, scenario, scenario.NodeEnds, cancellationToken);
            case LoadKind.Compaction:
                return await _nodes.CompactAsync(Path.Combine(_directory, "data", "topics"), cancellationToken);
            case LoadKind.Idle when scenario.Consumers == 0:
                await Task.Delay(scenario.Duration, cancellationToken);
                return new ClientResult { Client = client };
        }

        return await Loads.RunAsync(LoadPhase.Run, scenario, cancellationToken);
    }

    public Task<VerifyResult?> VerifyAsync(string client, Scenario scenario, ClientResult written, CancellationToken cancellationToken) =>
        Loads.VerifyAsync(scenario, written, cancellationToken);

    public Task<TimeSpan> RestartAsync(bool isKilled, Scenario scenario, CancellationToken cancellationToken) =>
        _nodes.RestartAsync(isKilled, cancellationToken);

    public Task<long?> SyncsAsync(CancellationToken cancellationToken) => _nodes.SyncsAsync(cancellationToken);

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();
}
