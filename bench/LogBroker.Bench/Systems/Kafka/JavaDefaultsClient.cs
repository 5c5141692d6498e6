using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>The <see cref="DefaultsLoads"/> with Kafka's own tools, for a machine without kgo-bench.</summary>
internal sealed class JavaDefaultsClient(KafkaBroker broker, JavaTools tools) : IDefaultsClient
{
    /// <summary>The client's defaults. It reserves a whole batch for each partition, so larger ones would not fit.</summary>
    private const int BatchBytes = 16 * 1024;
    private const int BufferBytes = 32 * 1024 * 1024;

    /// <summary>Each step of a ladder starts a JVM, which needs a warm-up of its own.</summary>
    private static readonly TimeSpan JvmWarmup = TimeSpan.FromSeconds(2);

    private readonly JavaLoads _java = new(broker, tools);

    private string Topic => broker.Target.TopicPrefix;

    public async Task<ClientResult> PrepareAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        await tools.WritePayloadAsync(scenario, cancellationToken);
        await broker.CreateTopicAsync(Topic, scenario, cancellationToken);
        return scenario.Kind == LoadKind.CatchUp
            ? await _java.PreloadAsync(Topic, scenario, cancellationToken)
            : new ClientResult { Client = JavaLoads.Client, RecordsAcknowledged = 0 };
    }

    public async Task<ClientResult> RunAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        Scenario load = ForTool(scenario) with { Warmup = WarmupOf(scenario) };
        ClientResult result = scenario.Kind switch
        {
            LoadKind.FixedRate => await _java.FixedRateAsync(Topic, load, cancellationToken),
            LoadKind.Singles => await _java.SinglesAsync(Topic, load, cancellationToken),
            LoadKind.CatchUp => await _java.CatchUpAsync(Topic, load, cancellationToken),
            _ => await _java.IngestAsync(Topic, load, cancellationToken),
        };
        return scenario.IsRoundRobin ? result with { Remark = $"one producer and no consumer; {result.Remark}".TrimEnd(' ', ';') } : result;
    }

    public Task<ClientResult> OfferAsync(Scenario scenario, CancellationToken cancellationToken) =>
        _java.FixedRateAsync(Topic, ForTool(scenario) with { Warmup = scenario.Warmup + JvmWarmup }, cancellationToken);

    public async Task<IRunningProcess> StartBackfillAsync(Scenario scenario, long records, CancellationToken cancellationToken)
    {
        string topic = Topic + "-backfill";
        await tools.WritePayloadAsync(scenario, cancellationToken);
        await broker.CreateTopicAsync(topic, scenario, cancellationToken);
        return tools.StartProducer(tools.ProducerArguments(topic, scenario, records), onLine: null);
    }

    public TimeSpan TimeOf(Scenario scenario) => JvmWarmup + WarmupOf(scenario) + scenario.Duration;

    /// <summary>Longer than franz-go's, because the client's JVM is cold.</summary>
    private static TimeSpan WarmupOf(Scenario scenario) => (2 * scenario.Warmup) + JvmWarmup;

    /// <summary>One process sends everything, because the percentiles of several cannot be merged.</summary>
    private static Scenario ForTool(Scenario scenario) =>
        scenario.IsRoundRobin ? scenario with { Producers = 1, BatchBytesMax = BatchBytes, InFlightBytesMax = BufferBytes } : scenario;
}
