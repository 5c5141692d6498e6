using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>A started broker that speaks Kafka's protocol, and the load programs against it.</summary>
internal sealed class RunningKafka(
    string version,
    string configuration,
    KafkaBroker broker,
    JavaTools tools,
    KgoLoads? kgo) : IRunningSystem
{
    private readonly JavaLoads _java = new(broker, tools);
    private IReadOnlyList<IRunningProcess> _attached = [];
    private string _topic = broker.Target.TopicPrefix;

    public required DefaultsLoads Defaults { get; init; }

    public required ConfluentProcess Confluent { get; init; }

    public IReadOnlyList<int> ProcessIds => broker.ProcessIds;

    public TimeSpan StartTime => broker.StartTime;

    public string Version => version;

    public string Configuration => configuration;

    public async Task<ClientResult?> PrepareAsync(string client, Scenario scenario, CancellationToken cancellationToken)
    {
        if (DefaultsLoads.IsFor(scenario))
        {
            return await Defaults.PrepareAsync(scenario, cancellationToken);
        }

        if (client == KgoLoads.Client)
        {
            return null; // it makes a topic of its own in each run
        }

        if (client == ConfluentLoad.ClientName)
        {
            await broker.CreateTopicAsync(_topic, scenario, cancellationToken);
            return null;
        }

        await tools.WritePayloadAsync(scenario, cancellationToken);
        ClientResult? preloaded = null;
        if (scenario.IsPreloaded && kgo != null)
        {
            preloaded = await kgo.PreloadAsync(scenario, cancellationToken);
            _topic = await broker.TopicNamedAsync(broker.Target.TopicPrefix, cancellationToken);
        }
        else
        {
            await broker.CreateTopicAsync(_topic, scenario, cancellationToken);
            if (scenario.IsPreloaded)
            {
                preloaded = await _java.PreloadAsync(_topic, scenario, cancellationToken);
            }
        }

        if (scenario.Kind == LoadKind.Idle)
        {
            _attached = await _java.AttachAsync(_topic, scenario.Consumers, cancellationToken);
        }

        return preloaded;
    }

    public async Task<ClientResult> RunAsync(string client, Scenario scenario, CancellationToken cancellationToken)
    {
        if (DefaultsLoads.IsFor(scenario))
        {
            return await Defaults.RunAsync(scenario, cancellationToken);
        }

        if (client == ConfluentLoad.ClientName)
        {
            return await Confluent.RunAsync(scenario, cancellationToken);
        }

        if (client == KgoLoads.Client)
        {
            KgoLoads loads = kgo ?? throw new BenchException("kgo-bench was not given");
            return scenario.Kind switch
            {
                LoadKind.FixedRate => await loads.FixedRateAsync(scenario, cancellationToken),
                LoadKind.CatchUp => await loads.CatchUpAsync(scenario, cancellationToken),
                _ => await loads.ProduceAsync(scenario, cancellationToken),
            };
        }

        return scenario.Kind switch
        {
            LoadKind.Ingest when scenario.HasToolDefaults =>
                await WriteBack.TimeAfterAsync(broker, scenario, () => _java.WithToolDefaultsAsync(_topic, scenario, cancellationToken)),
            LoadKind.Ingest => await _java.IngestAsync(_topic, scenario, cancellationToken),
            LoadKind.FixedRate => await _java.FixedRateAsync(_topic, scenario, cancellationToken),
            LoadKind.Singles => await _java.SinglesAsync(_topic, scenario, cancellationToken),
            LoadKind.CatchUp => await _java.CatchUpAsync(_topic, scenario, cancellationToken),
            LoadKind.Idle => await IdleAsync(scenario, cancellationToken),
            LoadKind.Failover => await FailoverAsync(scenario, cancellationToken),
            _ => throw new BenchException($"Kafka has no load of the kind {scenario.Kind}"),
        };
    }

    public async Task<VerifyResult?> VerifyAsync(
        string client, Scenario scenario, ClientResult written, CancellationToken cancellationToken)
    {
        // A load that was stopped has not reported what was acknowledged.
        if (written.RecordsAcknowledged is not { } expected || written is { Overload: not null, Produced: null })
        {
            return null;
        }

        long found = scenario.RetentionBytes is null
            ? await broker.CountRecordsAsync(cancellationToken)
            : await broker.CountAppendedAsync(cancellationToken);

        return new VerifyResult(expected, found, null);
    }

    public Task<TimeSpan> RestartAsync(bool isKilled, Scenario scenario, CancellationToken cancellationToken) =>
        broker.RestartAsync(isKilled, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        foreach (IRunningProcess process in _attached)
        {
            await process.StopAsync();
            await process.DisposeAsync();
        }

        await broker.DisposeAsync();
    }

    private Task<ClientResult> FailoverAsync(Scenario scenario, CancellationToken cancellationToken) =>
        NodeLoads.FailoverAsync(broker, new JavaSteadyLoads(_topic, tools), scenario, cancellationToken);

    private static async Task<ClientResult> IdleAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        await Task.Delay(scenario.Duration, cancellationToken);
        return new ClientResult { Client = JavaLoads.Client };
    }
}
