using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;
using LogBroker.Bench.Systems.Warm;
using LogBroker.Bench.Tests.Load;

namespace LogBroker.Bench.Tests;

/// <summary>A real broker that serves several runs. There is no Kafka client here, so it gets no warm-up.</summary>
public sealed class WarmBrokersTests : IAsyncDisposable
{
    private static readonly Scenario Shared = DefaultsScenarios.Write;

    private readonly string _directory = Directory.CreateTempSubdirectory("bench-warm").FullName;
    private readonly CancellationToken _cancel = TestContext.Current.CancellationToken;
    private readonly WarmBrokers _brokers;
    private readonly LogBrokerSystem _system;

    public WarmBrokersTests()
    {
        _brokers = new WarmBrokers(new RunOptions { DataDirectory = _directory });
        _system = new LogBrokerSystem(BuiltSystem.ServerFile) { WarmBrokers = _brokers };
    }

    public async ValueTask DisposeAsync()
    {
        await _brokers.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>akka/alpakka-kafka#917: benchmarks that shared a topic's name were suspected of slowing each other.</summary>
    [Fact]
    public async Task The_next_run_gets_the_same_process_with_no_topics_and_new_names()
    {
        KafkaBroker first = await BorrowAsync();
        int process = Assert.Single(first.ProcessIds);
        await first.CreateTopicAsync(first.Target.TopicPrefix, Shared, _cancel);
        await first.DisposeAsync();
        await _brokers.DeleteTopicsAsync(_system.Name, _cancel);

        KafkaBroker second = await BorrowAsync();
        Assert.Equal([process], second.ProcessIds);
        Assert.NotEqual(first.Target.TopicPrefix, second.Target.TopicPrefix);
        Assert.Empty((await KafkaRequests.MetadataAsync(second.Address, _cancel)).Partitions);
        Assert.Empty(Directory.EnumerateDirectories(_directory, first.Target.TopicPrefix + "*", SearchOption.AllDirectories));
    }

    /// <summary>thomhurst/Dekaf#1131: figures were published from runs against a broker that had died.</summary>
    [Fact]
    public async Task A_broker_that_died_is_replaced()
    {
        KafkaBroker first = await BorrowAsync();
        using var process = Process.GetProcessById(first.ProcessIds[0]);
        process.Kill();
        await process.WaitForExitAsync(_cancel);
        await _brokers.DeleteTopicsAsync(_system.Name, _cancel);

        KafkaBroker second = await BorrowAsync();
        Assert.NotEqual(process.Id, Assert.Single(second.ProcessIds));
        Assert.Equal([second.SharedDirectory!], Directory.GetDirectories(_directory));
    }

    [Fact]
    public async Task A_broker_that_hangs_after_a_run_is_stopped()
    {
        await using var brokers = new WarmBrokers(new RunOptions { DataDirectory = _directory })
        {
            DeletionLimit = TimeSpan.FromMilliseconds(200),
        };
        var system = new LogBrokerSystem(BuiltSystem.ServerFile) { WarmBrokers = brokers };
        KafkaBroker hung = (await system.BorrowAsync(Shared, _cancel))!;
        await ProgramRun.RunAsync("sh", ["-c", $"kill -STOP {hung.ProcessIds[0]}"]);

        await brokers.DeleteTopicsAsync(system.Name, _cancel);

        Assert.Empty(hung.ProcessIds);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory));
    }

    [Fact]
    public async Task A_scenario_with_its_own_broker_stops_the_shared_broker()
    {
        KafkaBroker warm = await BorrowAsync();

        Scenario own = DefaultsScenarios.Write with { BrokerWarmup = TimeSpan.Zero };
        await _brokers.KeepOnlyForAsync(own);

        Assert.Null(await _system.BorrowAsync(own, _cancel));
        Assert.Empty(warm.ProcessIds);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory));
    }

    [Theory]
    [InlineData("kafka", 74, 2_000, false)]
    [InlineData("kafka", 75, 2_000, true)]
    [InlineData("kafka", 112, 30_000, false)]
    [InlineData("kafka", 113, 30_000, true)]
    [InlineData("logbroker", 15, 30_000, true)]
    public void A_Kafka_that_is_still_slow_warms_up_half_as_long_again(string system, int seconds, double lastButOne, bool isOver) =>
        Assert.Equal(isOver, WarmupLoad.IsOver(system, Shared, TimeSpan.FromSeconds(seconds), [90_000, lastButOne, 2_000]));

    private async Task<KafkaBroker> BorrowAsync()
    {
        await _brokers.KeepOnlyForAsync(Shared);
        return (await _system.BorrowAsync(Shared, _cancel))!;
    }
}
