using System.Diagnostics;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Runs the <see cref="DefaultsScenarios"/> with one client of Kafka, in the same way against both brokers.</summary>
internal sealed class DefaultsLoads(KafkaBroker broker, IDefaultsClient client, JavaTools tools, string dataDirectory)
{
    private string BacklogTopic => broker.Target.TopicPrefix + "-backlog";

    public static bool IsFor(Scenario scenario) =>
        scenario is { IsSameClient: true, HasTls: false, HasToolDefaults: false, Kind: not LoadKind.Failover };

    public static bool HasBacklog(Scenario scenario) => scenario is { Kind: LoadKind.FixedRate, IsPreloaded: true };

    /// <summary>Writes the backlog, if there is one, and prepares the client.</summary>
    public async Task<ClientResult> PrepareAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        long backlog = HasBacklog(scenario) ? await WriteBacklogAsync(scenario, cancellationToken) : 0;
        ClientResult prepared = await client.PrepareAsync(scenario, cancellationToken);
        if (HasBacklog(scenario))
        {
            PageCache.DropLogsBelow(broker.SharedDirectory ?? dataDirectory, BacklogTopic);
        }

        return new ClientResult { Client = prepared.Client, RecordsAcknowledged = backlog + prepared.RecordsAcknowledged };
    }

    public Task<ClientResult> RunAsync(Scenario scenario, CancellationToken cancellationToken) => scenario switch
    {
        { Kind: LoadKind.Ladder } => RateLadder.ClimbAsync(scenario, step => client.OfferAsync(step, cancellationToken)),
        { BackfillPartitions: > 0 } => BesideBackfillAsync(scenario, cancellationToken),
        { RetentionBytes: not null } => BesideRetentionAsync(scenario, cancellationToken),
        _ when HasBacklog(scenario) => BesideBacklogAsync(scenario, cancellationToken),
        _ => client.RunAsync(scenario, cancellationToken),
    };

    /// <summary>Prepares and runs an open loop that does not fail if its rate is not reached.</summary>
    public async Task<ClientResult> OfferAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        await client.PrepareAsync(scenario, cancellationToken);
        return await client.OfferAsync(scenario, cancellationToken);
    }

    private async Task<long> WriteBacklogAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        Scenario bulk = scenario with { Partitions = 1, Producers = 1, IsRoundRobin = false };
        await tools.WritePayloadAsync(bulk, cancellationToken);
        await broker.CreateTopicAsync(BacklogTopic, bulk, cancellationToken);
        ClientResult written = await new JavaLoads(broker, tools).PreloadAsync(BacklogTopic, bulk, cancellationToken);
        return written.RecordsAcknowledged ?? 0;
    }

    private async Task<ClientResult> BesideBacklogAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        double bytesPerSecond = scenario.PreloadBytes / client.TimeOf(scenario).TotalSeconds;
        string leader = await broker.LeaderAddressAsync(BacklogTopic, cancellationToken);
        Task<ClientResult> load = client.RunAsync(scenario, cancellationToken);
        Task<Throughput> drain = BacklogReader.ReadAsync(leader, BacklogTopic, bytesPerSecond, load, cancellationToken);
        await Task.WhenAll(load, drain);
        return await load with { Drained = await drain };
    }

    /// <summary>If fewer records are left than the measured time has written, retention has deleted in that time.</summary>
    private async Task<ClientResult> BesideRetentionAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        ClientResult load = await client.RunAsync(scenario, cancellationToken);
        if (load.Overload is not null)
        {
            return load;
        }

        long left = await broker.CountRecordsAsync(cancellationToken);
        long measured = (long)(scenario.RecordsPerSecond * scenario.Duration.TotalSeconds);
        if (left >= measured)
        {
            throw new BenchException(
                $"retention deleted none of the {measured} measured records, and {left} records are left; it is checked every "
                + $"{new BrokerSetup(scenario).RetentionCheckSeconds} s, so let --seconds cover two checks");
        }

        return load;
    }

    private async Task<ClientResult> BesideBackfillAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        Scenario bulk = DefaultsScenarios.Write with
        {
            Partitions = scenario.BackfillPartitions,
            Producers = 2,
            Nodes = scenario.Nodes,
            InFlightBytesMax = 32 << 20,
        };
        long recordsMax = scenario.BytesWrittenMax / bulk.ValueBytes;
        await using IRunningProcess backfill = await client.StartBackfillAsync(bulk, recordsMax, cancellationToken);
        var clock = Stopwatch.StartNew();
        ClientResult load = await client.RunAsync(scenario, cancellationToken);
        bool hasEnded = backfill.HasExited;
        await backfill.KillAsync();
        double seconds = clock.Elapsed.TotalSeconds;
        long records = await broker.CountRecordsAsync(cancellationToken) - (load.RecordsAcknowledged ?? 0);
        if (hasEnded && records < recordsMax)
        {
            throw new BenchException($"the backfill failed: {backfill.OutputTail}");
        }

        return load with
        {
            Measurements = [new Measurement("the backfill's burst", records * bulk.ValueBytes / seconds / 1e6, "MB/s", true)],
            Remark = records < recordsMax ? load.Remark : "the backfill reached its size before the load ended",
        };
    }
}
