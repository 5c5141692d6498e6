using System.Diagnostics;
using Google.Protobuf;
using LogBroker.Chaos;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Fault 1 on three nodes, and the loss of two nodes of three.</summary>
[Collection(ScenarioDefinition.Name)]
[Guarantee("Planned changes lose nothing")]
public sealed class KilledNodesTests
{
    [Fact]
    [Guarantee("Acknowledged means durable")]
    public Task Fault1_kill_9_of_a_leader_of_a_follower_and_of_all_loses_nothing() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 3, leaderChanges: 2, async scenario =>
        {
            int leader = await scenario.LeaderAsync();
            int epoch = scenario.Leaders.EpochOf(0);
            await scenario.FireAsync(ProcessFaults.Kill(scenario, leader), async () =>
            {
                await scenario.NewLeaderAsync(epoch);
                await scenario.ProgressAsync(100);
            });
            int follower = ChaosScenario.Others(await scenario.LeaderAsync())[0];
            await scenario.FireAsync(ProcessFaults.Kill(scenario, follower), () => scenario.ProgressAsync(100));
            await scenario.FireAsync(ProcessFaults.Kill(scenario, 1, 2, 3), () => Task.CompletedTask);
            await scenario.ProgressAsync(100);
        });

    [HeavyFact]
    public Task With_two_of_three_killed_a_produce_fails_in_time_and_acknowledged_records_reach_every_replica_later() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 1, leaderChanges: 0, async scenario =>
        {
            await scenario.ProgressAsync(150);
            int survivor = await scenario.LeaderAsync();
            scenario.Note("fault 1: kill -9 of two of three nodes");
            await Task.WhenAll(ChaosScenario.Others(survivor).Select(scenario.Cluster.KillAsync));
            await RefuseAsync(scenario, writer: 100);
            await ResignsAsync(scenario, survivor);
            long acknowledged = scenario.Load.Acked;
            await RefuseAsync(scenario, writer: 101);
            Assert.Equal(acknowledged, scenario.Load.Acked);
        });

    // A direct request to the surviving node is refused, because it does not lead.
    private static async Task ResignsAsync(ChaosScenario scenario, int survivor)
    {
        await using var client = new NodeClient(scenario.Cluster.Network.ClientAddress(survivor));
        await NodeClient.RetryAsync(() => client.GetMetadataAsync(TimeSpan.FromSeconds(10)), TimeSpan.FromSeconds(60)); // it is connected
        var value = new RecordValue(102, 0);
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Assert.True(builder.TryAppend(0, ValueCoding.Key(value), ValueCoding.Value(value)));
        var response = await client.ProduceAsync(
            new ProduceBatch { Topic = scenario.Topic, Records = ByteString.CopyFrom(builder.Finish().Span) }, TimeSpan.FromSeconds(10));
        Assert.Equal("NOT_LEADER", TestClient.Explain(response.Error).Reason);
    }

    // The result is unknown until the survivor notices, and a definite refusal afterwards. Nothing is acknowledged.
    private static async Task RefuseAsync(ChaosScenario scenario, int writer)
    {
        var deadline = TimeSpan.FromSeconds(3);
        var grace = TimeSpan.FromSeconds(5);
        await using var client = scenario.Load.NewClient("hopeless");
        for (int attempt = 0; ; attempt++)
        {
            var value = new RecordValue(writer, attempt);
            var record = new PlacedRecord(0, PlacedRecord.NoOffset, value);
            int invocation = scenario.Recorder.Invoke(scenario.Recorder.NewProcess(), OpAction.Send, record);
            var producer = client.CreateProducer(new ProducerOptions { DeliveryTimeout = deadline });
            long startedAt = Stopwatch.GetTimestamp();
            var refused = await Assert.ThrowsAnyAsync<LogBrokerException>(async () => await producer.ProduceAsync(
                scenario.Topic, new ProducerRecord(ValueCoding.Key(value), ValueCoding.Value(value)) { Partition = 0 }));
            bool isUnknown = refused is OutcomeUnknownException;
            scenario.Recorder.Complete(invocation, isUnknown ? OpType.Info : OpType.Fail, record);
            Assert.True(Stopwatch.GetElapsedTime(startedAt) < deadline + grace, $"refused after {Stopwatch.GetElapsedTime(startedAt)}");
            bool isUnavailable = refused is ServerUnreachableException
                || (!isUnknown && ErrorCatalogue.Get(refused.Reason).Exit is ExitCode.Unavailable);
            if (isUnavailable)
            {
                return;
            }

            Assert.True(isUnknown && attempt < 3, $"attempt {attempt}: {refused}");
        }
    }
}
