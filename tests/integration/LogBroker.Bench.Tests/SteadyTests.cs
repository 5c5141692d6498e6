using LogBroker.Bench.Plan;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;
using LogBroker.Bench.Tests.Load;
using LogBroker.Client;

namespace LogBroker.Bench.Tests;

/// <summary>The workload in which retention deletes as much as is written.</summary>
public sealed class SteadyTests : IAsyncDisposable
{
    private static readonly Scenario[] WithRetention = [.. SteadyScenarios.Long.Where(s => s.RetentionBytes is not null)];

    /// <summary>Has 12 records, of which 10 are measured. A segment has room for one.</summary>
    private static readonly Scenario Small = WithRetention[0] with
    {
        Partitions = 2,
        RecordsPerSecond = 2,
        ValueBytes = 40_000,
        SegmentBytes = 64 * 1024,
        RetentionBytes = 64 * 1024,
        Warmup = TimeSpan.FromSeconds(1),
        Duration = TimeSpan.FromSeconds(5),
    };

    private static readonly ClientResult Written = new() { Client = KgoLoads.Client, RecordsAcknowledged = 12 };

    private readonly ProcessStarter _processes = new(TimeSpan.FromMinutes(2));
    private readonly string _directory = Directory.CreateTempSubdirectory("logbroker-bench-").FullName;

    [Fact]
    public void Each_load_differs_from_its_baseline_only_in_retention()
    {
        Assert.Equal([1, 3], WithRetention.Select(s => s.Nodes));
        Assert.All(WithRetention, scenario =>
        {
            Scenario baseline = SteadyScenarios.Long.Single(s => s.Nodes == scenario.Nodes && s.RetentionBytes is null);
            Assert.Equal(baseline, scenario with { Name = baseline.Name, Title = baseline.Title, RetentionBytes = null });
        });
    }

    /// <summary>At its default of five minutes, Kafka would delete nothing in a run.</summary>
    [Theory]
    [InlineData("STEADY-retention-short", 2)]
    [InlineData("STEADY-retention", 2)]
    [InlineData("STEADY-retention-3-nodes", 60)]
    public void Kafka_deletes_measured_records_even_if_its_last_check_is_a_whole_interval_old(string name, int checkSeconds)
    {
        Scenario scenario = Report.SampleResults.Scenario(name);
        string properties = KafkaProperties.Broker(new KafkaMembers([1], [2]), 0, "d", scenario);
        Assert.Contains($"log.retention.check.interval.ms={checkSeconds}000\n", properties);
        double bytesPerSecond = (double)scenario.RecordsPerSecond * scenario.ValueBytes;
        long keptByCheck = scenario.Partitions * (scenario.RetentionBytes!.Value + scenario.SegmentBytes!.Value);
        Assert.InRange(keptByCheck + (checkSeconds * bytesPerSecond), 0, scenario.Duration.TotalSeconds * bytesPerSecond);
    }

    [Fact]
    public void Kgo_creates_its_topic_with_the_scenarios_settings()
    {
        var target = new KafkaTarget("127.0.0.1:9", "bench", new Dictionary<string, string>());
        Assert.Contains("segment.bytes=134217728", KgoCommands.FixedRate(target, SteadyScenarios.Long[0]));
        Assert.Contains("segment.bytes=134217728,retention.bytes=134217728", KgoCommands.FixedRate(target, WithRetention[0]));
    }

    [Fact]
    public void The_report_has_tail_latencies_and_the_disk_space_covers_the_baseline() => Assert.All(SteadyScenarios.Long, scenario =>
    {
        Assert.Contains(Figures.EndToEndP999, Figures.Of(scenario, []));
        Assert.InRange(SingleRun.BytesNeeded(scenario), 14_000_000_000, 15_000_000_000);
    });

    [HeavyFact]
    public async Task Records_that_retention_has_deleted_do_not_count_as_lost()
    {
        await using KafkaBroker broker = await StartAsync(retentionCheckInterval: "100ms");
        await WriteRecordsAsync(broker);
        await Wait.UntilAsync(async () => await broker.CountRecordsAsync(CancellationToken.None) < 10);
        RunningKafka running = WithFinishedLoad(broker);

        Assert.Equal(Written, await running.RunAsync(KgoLoads.Client, Small, CancellationToken.None));
        VerifyResult? verified = await running.VerifyAsync(KgoLoads.Client, Small, Written, CancellationToken.None);
        Assert.Equal(new VerifyResult(12, 12, null), verified);
    }

    [HeavyFact]
    public async Task A_run_in_which_retention_deletes_nothing_fails()
    {
        await using KafkaBroker broker = await StartAsync(retentionCheckInterval: "1h");
        await WriteRecordsAsync(broker);
        RunningKafka running = WithFinishedLoad(broker);

        var failure = await Assert.ThrowsAsync<BenchException>(() => running.RunAsync(KgoLoads.Client, Small, CancellationToken.None));
        Assert.StartsWith("retention deleted none of the 10 measured records", failure.Message, StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static async Task WriteRecordsAsync(KafkaBroker broker)
    {
        await broker.CreateTopicAsync("bench", Small, CancellationToken.None);
        await using var client = new LogBrokerClient(broker.GrpcServers);
        await using var producer = client.CreateProducer<string, byte[]>("bench");
        for (int i = 0; i < Written.RecordsAcknowledged; i++)
        {
            await producer.ProduceAsync($"{i}", new byte[Small.ValueBytes]);
        }
    }

    private RunningKafka WithFinishedLoad(KafkaBroker broker)
    {
        var tools = new JavaTools("", broker, _directory, _processes);
        return new RunningKafka(version: "", configuration: "", broker, tools, kgo: null)
        {
            Defaults = new DefaultsLoads(broker, new FinishedLoad(), tools, _directory),
            Confluent = new ConfluentProcess(broker, _directory, _processes),
        };
    }

    private async Task<KafkaBroker> StartAsync(string retentionCheckInterval)
    {
        string server = Path.Combine(_directory, "server");
        await File.WriteAllTextAsync(
            server, $"#!/bin/sh\nexec '{BuiltSystem.ServerFile}' --storage:retentioncheckinterval {retentionCheckInterval} \"$@\"\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(server, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        return await LogBrokerNodes.StartAsync(server, _directory, Small, _processes, CancellationToken.None);
    }

    /// <summary>Reports the records that the test wrote. A real load would report an overload on a busy machine.</summary>
    private sealed class FinishedLoad : IDefaultsClient
    {
        public Task<ClientResult> RunAsync(Scenario scenario, CancellationToken cancellationToken) => Task.FromResult(Written);

        public Task<ClientResult> PrepareAsync(Scenario scenario, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<ClientResult> OfferAsync(Scenario scenario, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<IRunningProcess> StartBackfillAsync(Scenario scenario, long records, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public TimeSpan TimeOf(Scenario scenario) => throw new NotSupportedException();
    }
}
