using LogBroker.Bench.Plan;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;
using LogBroker.Bench.Tests.Load;

namespace LogBroker.Bench.Tests;

/// <summary>The workload in which retention deletes as much as is written.</summary>
public sealed class SteadyTests : IAsyncDisposable
{
    private static readonly Scenario[] WithRetention = [.. SteadyScenarios.Long.Where(s => s.RetentionBytes is not null)];

    /// <summary>Writes 2 MB a second to segments of 64 KiB.</summary>
    private static readonly Scenario Small = WithRetention[0] with
    {
        Partitions = 2,
        RecordsPerSecond = 2_000,
        BatchBytesMax = 16 * 1024,
        SegmentBytes = 64 * 1024,
        RetentionBytes = 64 * 1024,
        Warmup = TimeSpan.FromSeconds(1),
        Duration = TimeSpan.FromSeconds(5),
    };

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
        await using IRunningSystem running = await StartAsync(retentionCheckInterval: "100ms");
        ClientResult result = await running.RunAsync(KgoLoads.Client, Small, CancellationToken.None);

        Assert.NotNull(result.EndToEnd?.P999);
        VerifyResult? verified = await running.VerifyAsync(KgoLoads.Client, Small, result, CancellationToken.None);
        Assert.Equal(new VerifyResult(12_000, 12_000, null), verified);
    }

    [HeavyFact]
    public async Task A_run_in_which_retention_deletes_nothing_fails()
    {
        await using IRunningSystem running = await StartAsync(retentionCheckInterval: "1h");
        var failure = await Assert.ThrowsAsync<BenchException>(() => running.RunAsync(KgoLoads.Client, Small, CancellationToken.None));

        Assert.StartsWith("retention deleted none of the 10000 measured records", failure.Message, StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task<IRunningSystem> StartAsync(string retentionCheckInterval)
    {
        string kgoBench = Path.Combine(RepositoryRoot.Peers ?? "", "bin", "kgo-bench");
        Assert.SkipUnless(File.Exists(kgoBench), "there is no bin/kgo-bench: set LOGBROKER_PEERS to a directory that has it");
        string server = Path.Combine(_directory, "server");
        await File.WriteAllTextAsync(
            server, $"#!/bin/sh\nexec '{BuiltSystem.ServerFile}' --storage:retentioncheckinterval {retentionCheckInterval} \"$@\"\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(server, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        return await new LogBrokerSystem(server, kgoBenchFile: kgoBench).StartAsync(_directory, Small, _processes, CancellationToken.None);
    }
}
