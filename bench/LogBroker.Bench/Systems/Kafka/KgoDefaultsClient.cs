using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>The <see cref="DefaultsLoads"/> with franz-go.</summary>
internal sealed class KgoDefaultsClient(KafkaBroker broker, KgoLoads kgo) : IDefaultsClient
{
    /// <summary>The time that the load program takes to create its topic and to connect.</summary>
    private static readonly TimeSpan LoadStart = TimeSpan.FromSeconds(2);

    /// <summary>Nothing: the load program creates and fills its own topics.</summary>
    public Task<ClientResult> PrepareAsync(Scenario scenario, CancellationToken cancellationToken) =>
        Task.FromResult(new ClientResult { Client = KgoLoads.Client, RecordsAcknowledged = 0 });

    public Task<ClientResult> RunAsync(Scenario scenario, CancellationToken cancellationToken) => scenario.Kind switch
    {
        LoadKind.FixedRate => FixedRateAsync(scenario, cancellationToken),
        LoadKind.Tail => UnthrottledAsync(scenario, cancellationToken),
        LoadKind.CatchUp => kgo.CatchUpAsync(scenario, cancellationToken),
        _ => kgo.ProduceAsync(scenario, cancellationToken),
    };

    public Task<ClientResult> OfferAsync(Scenario scenario, CancellationToken cancellationToken) =>
        kgo.AnyRateAsync(scenario, cancellationToken);

    public Task<IRunningProcess> StartBackfillAsync(Scenario scenario, long records, CancellationToken cancellationToken) =>
        Task.FromResult(kgo.StartProducing(scenario, records));

    public TimeSpan TimeOf(Scenario scenario) => LoadStart + scenario.Warmup + scenario.Duration;

    private async Task<ClientResult> FixedRateAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        ClientResult result = await FixedRateLimit.RunAsync(
            scenario, FixedRateLimit.TimeOf(scenario), limited => kgo.AnyRateAsync(scenario, limited), cancellationToken);
        if (broker.ProcessIds.Count < broker.Count)
        {
            throw new BenchException("a node exited under the load");
        }

        return result;
    }

    /// <summary>The load program takes a count and not a time, so a first run finds the count, unless it is long enough.</summary>
    private async Task<ClientResult> UnthrottledAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        long recordsInFlight = scenario.Producers * KgoCommands.RecordsBuffered(scenario);

        // With an fsync for each batch, Kafka writes only a few MB a second to a cloud volume.
        int fills = scenario is { Class: DurabilityClass.B, IsOnCloudVolume: true } ? 2 : 5;
        ClientResult first = await WriteAsync(fills * recordsInFlight);
        if (first.Produced!.Seconds >= scenario.Duration.TotalSeconds)
        {
            return first;
        }

        long wanted = (long)(first.Produced.RecordsPerSecond * scenario.Duration.TotalSeconds);
        long most = scenario.BytesWrittenMax / scenario.Nodes / scenario.ValueBytes;
        ClientResult result = await WriteAsync(Math.Min(wanted, most));
        return result with { RecordsAcknowledged = first.RecordsAcknowledged + result.RecordsAcknowledged };

        Task<ClientResult> WriteAsync(long records) =>
            WriteBack.TimeAfterAsync(broker, scenario, () => kgo.RoundRobinAsync(scenario, records, cancellationToken));
    }
}
