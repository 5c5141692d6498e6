using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.LogBroker;

namespace LogBroker.Bench.Tests.Load;

/// <summary>
/// Small loads, bounded by bytes, against a real broker. Checks counts and verification, not speed. One load of each kind always runs;
/// the others need a higher test effort.
/// </summary>
public sealed class LogBrokerSystemTests : IAsyncDisposable
{
    private const string Client = "sdk";

    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(300);

    private readonly ProcessStarter _processes = new(TimeSpan.FromMinutes(2));
    private readonly string _directory = Directory.CreateTempSubdirectory("logbroker-bench-").FullName;

    [Theory]
    [HeavyData(LoadKind.Ingest)]
    [HeavyData(LoadKind.Tail)]
    [InlineData(LoadKind.FixedRate)]
    [HeavyData(LoadKind.Singles)]
    public async Task The_records_that_a_load_wrote_are_read_back(LoadKind kind)
    {
        Scenario scenario = Shape(kind);
        await using IRunningSystem running = await StartAsync(scenario);
        Assert.Null(await running.PrepareAsync(Client, scenario, CancellationToken.None));
        ClientResult result = await running.RunAsync(Client, scenario, CancellationToken.None);
        Assert.NotNull(result.Produced);
        Assert.True(result.RecordsAcknowledged > 0);
        Assert.Equal(kind is LoadKind.FixedRate, result.EndToEnd is not null);
        Assert.Equal(kind is LoadKind.FixedRate or LoadKind.Tail, result.Consumed is not null);
        VerifyResult? verified = await running.VerifyAsync(Client, scenario, result, CancellationToken.None);
        Assert.Equal(new VerifyResult(result.RecordsAcknowledged!.Value, result.RecordsAcknowledged.Value, true), verified);
        Assert.True(running.StartTime > TimeSpan.Zero);
    }

    [Fact]
    public async Task A_catch_up_reads_its_preload_which_survives_a_kill()
    {
        Scenario scenario = Shape(LoadKind.CatchUp) with { PreloadBytes = 2_000_000 };
        await using IRunningSystem running = await StartAsync(scenario);
        ClientResult written = (await running.PrepareAsync(Client, scenario, CancellationToken.None))!;
        ClientResult result = await running.RunAsync(Client, scenario, CancellationToken.None);
        Assert.Equal(written.RecordsAcknowledged, result.Consumed!.Records);
        int firstId = Assert.Single(running.ProcessIds);
        Assert.True(await running.RestartAsync(isKilled: true, scenario, CancellationToken.None) > TimeSpan.Zero);
        Assert.NotEqual(firstId, Assert.Single(running.ProcessIds));
        VerifyResult? verified = await running.VerifyAsync(Client, scenario, written, CancellationToken.None);
        Assert.Equal(new VerifyResult(written.RecordsAcknowledged!.Value, written.RecordsAcknowledged.Value, true), verified);
    }

    [Theory]
    [InlineData("CLIENTS-write", true)]
    [HeavyData("BULK-write-3-nodes-tls", null)]
    public async Task The_records_that_Confluent_Kafka_wrote_are_read_back(string name, bool? checksumMatches)
    {
        Scenario scenario = Report.SampleResults.Scenario(name) with { BytesWrittenMax = 3_000_000 };
        await using IRunningSystem running = await StartAsync(scenario);
        await running.PrepareAsync(ConfluentLoad.ClientName, scenario, CancellationToken.None);
        ClientResult result = await running.RunAsync(ConfluentLoad.ClientName, scenario, CancellationToken.None);

        long acknowledged = result.RecordsAcknowledged!.Value;
        Assert.Equal(ConfluentLoad.ClientName, result.Client);
        Assert.InRange(result.Produced!.Records, 1, acknowledged - 1);
        VerifyResult? verified = await running.VerifyAsync(ConfluentLoad.ClientName, scenario, result, CancellationToken.None);
        Assert.Equal(new VerifyResult(acknowledged, acknowledged, checksumMatches), verified);
    }

    [HeavyFact]
    public async Task Confluent_Kafka_reads_the_whole_preload_and_allocates_each_value()
    {
        Scenario scenario = ClientScenarios.Read with { PreloadBytes = 2_000_000 };
        await using IRunningSystem running = await StartAsync(scenario);
        ClientResult written = (await running.PrepareAsync(ConfluentLoad.ClientName, scenario, CancellationToken.None))!;
        ClientResult result = await running.RunAsync(ConfluentLoad.ClientName, scenario, CancellationToken.None);

        Assert.Equal(written.RecordsAcknowledged * scenario.ValueBytes, result.Consumed!.Bytes);
        Assert.InRange(result.AllocatedBytesPerRecord!.Value, scenario.ValueBytes, 2 * scenario.ValueBytes);
    }

    [HeavyFact]
    public async Task An_idle_run_transfers_no_records()
    {
        Scenario scenario = Shape(LoadKind.Idle) with { Duration = TimeSpan.Zero };
        await using IRunningSystem running = await StartAsync(scenario);
        await running.PrepareAsync(Client, scenario, CancellationToken.None);
        ClientResult result = await running.RunAsync(Client, scenario, CancellationToken.None);
        Assert.Null(result.Produced);
        Assert.NotNull(result.CpuSeconds);
    }

    [Fact]
    public void A_broker_that_is_not_built_is_reported_as_unavailable()
    {
        var system = new LogBrokerSystem(Path.Combine(_directory, "logbrokerd"));
        Assert.Contains("does not exist", system.WhyAbsent(), StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static Scenario Shape(LoadKind kind) => new()
    {
        Name = $"T-{kind}",
        Workload = "T",
        Class = DurabilityClass.A,
        Kind = kind,
        Partitions = 3,
        Producers = 2,
        Consumers = 2,
        RecordsPerSecond = 1_000,
        RecordsInFlight = 4,
        Linger = TimeSpan.Zero,
        Warmup = kind is LoadKind.CatchUp or LoadKind.Idle ? TimeSpan.Zero : Short,
        Duration = Short,
        BytesWrittenMax = 3_000_000,
    };

    private async Task<IRunningSystem> StartAsync(Scenario scenario) =>
        await BuiltSystem.LogBroker().StartAsync(_directory, scenario, _processes, CancellationToken.None);
}
