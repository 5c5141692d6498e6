using System.Diagnostics;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Runs the <see cref="DefaultsScenarios"/> with franz-go, in the same way against both brokers.</summary>
internal sealed class DefaultsLoads(KafkaBroker broker, KgoLoads kgo, JavaTools tools, string dataDirectory)
{
    private const string BacklogTopic = "backlog";
    private const int FirstWindowRecords = 2_000;
    private const int WindowsMin = 5;
    private const double SteadyGrowthMax = 1.05;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(0.6);

    /// <summary>The time that the load program takes to create its topic and to connect.</summary>
    private static readonly TimeSpan LoadStart = TimeSpan.FromSeconds(2);

    private readonly List<double> _warmupRates = [];

    /// <summary>True when none of the last three windows of a warm-up was notably faster than the fastest before them.</summary>
    public static bool IsSteady(IReadOnlyList<double> rates) =>
        rates.Count >= WindowsMin && rates.TakeLast(3).Max() <= rates.SkipLast(3).Max() * SteadyGrowthMax;

    /// <summary>Writes the backlog, if there is one, and warms the broker up.</summary>
    public async Task<ClientResult> PrepareAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        long records = 0;
        if (scenario.IsPreloaded)
        {
            records += await WriteBacklogAsync(scenario, cancellationToken);
        }

        records += await WarmUpAsync(scenario, cancellationToken);
        if (scenario.IsPreloaded)
        {
            PageCache.DropLogsBelow(dataDirectory, BacklogTopic);
        }

        return new ClientResult { Client = KgoLoads.Client, RecordsAcknowledged = records };
    }

    public async Task<ClientResult> RunAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        ClientResult result = scenario switch
        {
            { Kind: LoadKind.Tail } => await UnthrottledAsync(scenario, cancellationToken),
            { IsPreloaded: true } => await BesideBacklogAsync(scenario, cancellationToken),
            _ => await kgo.FixedRateAsync(scenario, cancellationToken),
        };
        if (scenario.RetentionBytes > 0 && await broker.CountDeletedRecordsAsync(cancellationToken) == 0)
        {
            throw new BenchException("retention deleted nothing during the load");
        }

        return result with { WarmupRates = [.. _warmupRates.Select(rate => (long)rate)], IsWarmupSteady = IsSteady(_warmupRates) };
    }

    private async Task<long> WriteBacklogAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        Scenario bulk = scenario with { Partitions = 1, Producers = 1 };
        await tools.WritePayloadAsync(bulk, cancellationToken);
        await broker.CreateTopicAsync(BacklogTopic, bulk, cancellationToken);
        ClientResult written = await new JavaLoads(broker, tools).PreloadAsync(BacklogTopic, bulk, cancellationToken);
        return written.RecordsAcknowledged ?? 0;
    }

    /// <summary>
    /// Sends small requests in a closed loop, whose rate grows for as long as the JIT improves the broker. Each window leaves a topic
    /// behind, so it has few partitions.
    /// </summary>
    private async Task<long> WarmUpAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        Scenario small = scenario with
        {
            Partitions = 6,
            Producers = 4,
            Linger = TimeSpan.Zero,
            InFlightBytesMax = 12 * scenario.ValueBytes,
            RetentionBytes = 0,
        };
        var clock = Stopwatch.StartNew();
        long written = 0;
        long records = FirstWindowRecords;
        while (!IsSteady(_warmupRates) && clock.Elapsed < scenario.SteadyWarmupMax)
        {
            ClientResult window = await kgo.RoundRobinAsync(small, records, cancellationToken);
            written += window.Produced!.Records;
            _warmupRates.Add(window.Produced.RecordsPerSecond);
            records = (long)(window.Produced.RecordsPerSecond * Window.TotalSeconds);
        }

        return written;
    }

    /// <summary>The load program takes a count and not a time, so a first run finds the count.</summary>
    private async Task<ClientResult> UnthrottledAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        long recordsInFlight = scenario.Producers * KgoCommands.RecordsBuffered(scenario);
        ClientResult first = await kgo.RoundRobinAsync(scenario, 5 * recordsInFlight, cancellationToken);
        long wanted = (long)(first.Produced!.RecordsPerSecond * scenario.Duration.TotalSeconds);
        long most = scenario.BytesWrittenMax / scenario.Nodes / scenario.ValueBytes;
        ClientResult result = await kgo.RoundRobinAsync(scenario, Math.Min(wanted, most), cancellationToken);
        return result with { RecordsAcknowledged = first.RecordsAcknowledged + result.RecordsAcknowledged };
    }

    private async Task<ClientResult> BesideBacklogAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        double bytesPerSecond = scenario.PreloadBytes / (LoadStart + scenario.Warmup + scenario.Duration).TotalSeconds;
        string leader = await broker.LeaderAddressAsync(BacklogTopic, cancellationToken);
        Task<ClientResult> load = kgo.FixedRateAsync(scenario, cancellationToken);
        Task<Throughput> drain = BacklogReader.ReadAsync(leader, BacklogTopic, bytesPerSecond, load, cancellationToken);
        await Task.WhenAll(load, drain);
        return await load with { Drained = await drain };
    }
}
