using LogBroker.Bench.Plan;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;
using LogBroker.Bench.Tests.Load;

namespace LogBroker.Bench.Tests;

/// <summary>A cluster that the user started; here a LogBroker of this test.</summary>
public sealed class GivenClusterTests : IAsyncDisposable
{
    private readonly ProcessStarter _processes = new();
    private readonly string _directory = Directory.CreateTempSubdirectory("logbroker-bench-").FullName;
    private readonly StringWriter _errors = new();

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public void Scenarios_that_need_control_of_the_brokers_are_skipped_with_a_notice()
    {
        var options = new RunOptions { Full = true, LogBrokerCluster = "127.0.0.1:9" };
        RunPlan plan = RunPlan.Create(options, [Cluster(options.LogBrokerCluster)]);

        Assert.Contains(DefaultsScenarios.Keyed, plan.Scenarios);
        Assert.All(plan.Scenarios, s => Assert.True(s is { Nodes: 1, Restart: RestartKind.None }, s.Name));
        Assert.Contains(plan.LeftOut, line => line.Contains("W11-kill") && line.Contains("need control of the brokers' processes"));
        Assert.Contains("BULK-read: on a running cluster it needs kgo-bench", plan.LeftOut);
    }

    [Fact]
    public async Task A_run_deletes_only_its_own_topics()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        Scenario scenario = DefaultsScenarios.Write with { BrokerWarmup = TimeSpan.Zero };
        KafkaBroker broker = await LogBrokerNodes.StartAsync(BuiltSystem.ServerFile, _directory, scenario, _processes, cancel);
        await using KafkaBroker users = broker;
        string[] theirs = ["bench", "logbroker-bench-of-another-run"];
        foreach (string topic in theirs)
        {
            await users.CreateTopicAsync(topic, scenario, cancel);
        }

        await using (IRunningSystem run = await Cluster(users.Address).StartAsync(_directory, scenario, _processes, cancel))
        {
            await run.PrepareAsync(JavaLoads.Client, scenario, cancel);
            Assert.StartsWith("logbroker-bench-", Assert.Single((await TopicsAsync()).Except(theirs)), StringComparison.Ordinal);
            Assert.Empty(run.ProcessIds);
        }

        Assert.Equal(theirs, await TopicsAsync());
        Assert.Empty(_errors.ToString());

        async Task<string[]> TopicsAsync() =>
            [.. (await KafkaRequests.MetadataAsync(users.Address, cancel)).Partitions.Select(p => p.Topic).Distinct().Order()];
    }

    [Fact]
    public async Task Topics_that_cannot_be_deleted_are_named()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        Scenario scenario = DefaultsScenarios.Write with { BrokerWarmup = TimeSpan.Zero };
        KafkaBroker users = await LogBrokerNodes.StartAsync(BuiltSystem.ServerFile, _directory, scenario, _processes, cancel);
        await using (await Cluster(users.Address).StartAsync(_directory, scenario, _processes, cancel))
        {
            await users.DisposeAsync();
        }

        Assert.Matches(@"the topics logbroker-bench-\w+\* could not be deleted", _errors.ToString());
    }

    private GivenCluster Cluster(string address) => new("logbroker", address, new KafkaClients("kafka-home", null), _errors);
}
