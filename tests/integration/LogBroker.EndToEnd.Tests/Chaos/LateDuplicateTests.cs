using Google.Protobuf;
using LogBroker.Chaos;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Faults 26 and 27, one record at a time: a lost acknowledgement, and a request that arrives long after its retry.</summary>
[Collection(ScenarioDefinition.Name)]
public sealed class LateDuplicateTests
{
    private const int Writer = 100;
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HeldTime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);

    [Fact]
    [Guarantee("No duplicates and no reordering")]
    public Task Fault26_a_retry_after_a_lost_acknowledgement_stores_one_copy() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasProxies = true }, faults: 1, leaderChanges: 0, async scenario =>
        {
            await using var client = scenario.Load.NewClient("test");
            await using var producer = client.CreateProducer();
            int process = scenario.Recorder.NewProcess();
            await SendAsync(0);
            bool isLost = false;
            for (long number = 1; !isLost; number++)
            {
                int epoch = scenario.Leaders.EpochOf(0);
                int leader = await scenario.LeaderAsync();
                scenario.Note("fault 26: the answer to one produce is lost");
                await scenario.Cluster.Network.DropResponsesAsync(leader);
                var sending = SendAsync(number);
                await using var node = new NodeClient(scenario.Cluster.Network.ClientListen(leader));
                long committed = -1;
                await Wait.UntilAsync(
                    async () => (committed = await OffsetOfAsync(node, scenario.Topic, number)) >= 0, WaitLimit,
                    () => "the record is committed");
                isLost = !sending.IsCompleted;
                await scenario.Cluster.Network.HealAsync(isLate: false);
                Assert.Equal(committed, (await sending).Offset);

                // The acknowledgement can only have come from another leader.
                if (!isLost)
                {
                    await Wait.UntilAsync(() => scenario.Leaders.EpochOf(0) != epoch, WaitLimit, () => "another one leads");
                }
            }

            await scenario.ProgressAsync(150);

            async Task<Client.ProduceReceipt> SendAsync(long number)
            {
                var value = new RecordValue(Writer, number);
                var record = new PlacedRecord(0, PlacedRecord.NoOffset, value);
                int invocation = scenario.Recorder.Invoke(process, OpAction.Send, record);
                var sent = new ProducerRecord(ValueCoding.Key(value), ValueCoding.Value(value)) { Partition = 0 };
                var receipt = await producer.ProduceAsync(scenario.Topic, sent);
                scenario.Recorder.Complete(invocation, OpType.Ok, record with { Offset = receipt.Offset });
                return receipt;
            }
        });

    /// <summary>
    /// A proxy holds the request until another node leads, has written the same request, and has written more batches of that producer
    /// than the sequence window holds. The test waits for these events instead of a fixed 60 s.
    /// </summary>
    [HeavyFact]
    [Guarantee("No duplicates and no reordering")]
    public Task Fault27_a_request_held_until_after_a_failover_is_written_once_and_refused_when_older_than_the_window() =>
        ScenarioTest.RunAsync(ScenarioTest.Small with { HasProxies = true }, faults: 1, leaderChanges: 1, async scenario =>
        {
            int old = await scenario.LeaderAsync();
            int epoch = scenario.Leaders.EpochOf(0);
            var producer = await scenario.Cluster.InitProducerAsync();
            int process = scenario.Recorder.NewProcess();
            await using var oldClient = new NodeClient(scenario.Cluster.Network.ClientAddress(old), isPinged: false);
            await NodeClient.RetryAsync(() => oldClient.GetMetadataAsync(CallTime), WaitLimit); // connects before requests are held
            scenario.Note("fault 27: a request to the leader is held, and the leader isolated");
            await scenario.Cluster.Network.HoldRequestsAsync(old);
            var held = oldClient.ProduceAsync(Batch(scenario, producer, 0), HeldTime);
            await scenario.Cluster.Network.IsolateAsync(old);
            await scenario.NewLeaderAsync(epoch);
            long first = await WriteAsync(scenario, process, producer, 0);
            Assert.False(held.IsCompleted, "the request was not held");
            await scenario.Cluster.Network.HealAsync(isLate: true);
            CheckLate(await held, first);

            for (int sequence = 1; sequence <= Limits.ProducerWindowBatches; sequence++)
            {
                await WriteAsync(scenario, process, producer, sequence);
            }

            var late = await SendToLeaderAsync(scenario, Batch(scenario, producer, 0));
            Assert.Equal("DUPLICATE_SEQUENCE", TestClient.Explain(late.Error).Reason);
            var within = await SendToLeaderAsync(scenario, Batch(scenario, producer, 1));
            Assert.True(within.Receipt is { Duplicate: true }, within.ToString());
            await scenario.ProgressAsync(150);
        });

    [Fact]
    public Task Fault27_a_request_delivered_again_after_a_failover_to_the_new_and_the_old_leader_writes_nothing() =>
        ScenarioTest.RunAsync(ScenarioTest.Small, faults: 1, leaderChanges: 1, async scenario =>
        {
            var producer = await scenario.Cluster.InitProducerAsync();
            long first = await WriteAsync(scenario, scenario.Recorder.NewProcess(), producer, 0);
            int old = await scenario.LeaderAsync();
            int epoch = scenario.Leaders.EpochOf(0);
            await scenario.FireAsync(ProcessFaults.Kill(scenario, old), () => scenario.NewLeaderAsync(epoch));
            var again = await SendToLeaderAsync(scenario, Batch(scenario, producer, 0));
            Assert.True(again.Error is null, again.ToString());
            Assert.Equal((true, first), (again.Receipt.Duplicate, again.Receipt.BaseOffset));
            await using var returned = new NodeClient(scenario.Cluster.Network.ClientAddress(old));
            CheckLate(await NodeClient.RetryAsync(() => returned.ProduceAsync(Batch(scenario, producer, 0), CallTime), WaitLimit), first);
            await scenario.ProgressAsync(150);
        });

    // Whether or not the node leads again, the batch is not written.
    private static void CheckLate(ProduceAck late, long first)
    {
        if (late.Receipt is not null)
        {
            Assert.Equal((true, first), (late.Receipt.Duplicate, late.Receipt.BaseOffset));
        }
        else
        {
            Assert.Equal("NOT_LEADER", TestClient.Explain(late.Error).Reason);
        }
    }

    private static async Task<long> WriteAsync(ChaosScenario scenario, int process, ProducerId producer, int sequence)
    {
        var record = new PlacedRecord(0, PlacedRecord.NoOffset, new RecordValue(Writer, sequence));
        int invocation = scenario.Recorder.Invoke(process, OpAction.Send, record);
        var ack = await SendToLeaderAsync(scenario, Batch(scenario, producer, sequence));
        Assert.True(ack.Error is null, ack.ToString());
        scenario.Recorder.Complete(invocation, OpType.Ok, record with { Offset = ack.Receipt.BaseOffset });
        return ack.Receipt.BaseOffset;
    }

    private static async Task<ProduceAck> SendToLeaderAsync(ChaosScenario scenario, ProduceBatch batch)
    {
        ProduceAck? ack = null;
        await Wait.UntilAsync(
            async () =>
            {
                await using var client = new NodeClient(scenario.Cluster.Network.ClientAddress(await scenario.LeaderAsync()));
                try
                {
                    ack = await client.ProduceAsync(batch, CallTime);
                    return ack.Error is null || TestClient.Explain(ack.Error).Reason is not ("NOT_LEADER" or "OUTCOME_UNKNOWN");
                }
                catch (RpcException)
                {
                    return false;
                }
            },
            WaitLimit,
            () => $"the leader answers: {ack}");
        return ack!;
    }

    private static ProduceBatch Batch(ChaosScenario scenario, ProducerId producer, int sequence)
    {
        var value = new RecordValue(Writer, sequence);
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Assert.True(builder.TryAppend(1_700_000_000_000, ValueCoding.Key(value), ValueCoding.Value(value)));
        var bytes = ByteString.CopyFrom(builder.Finish(producer, 0, sequence).Span);
        return new ProduceBatch { CorrelationId = 1, Topic = scenario.Topic, Partition = 0, Records = bytes };
    }

    /// <summary>The offset of the writer's record, or -1 until this node knows that it is committed.</summary>
    private static async Task<long> OffsetOfAsync(NodeClient node, string topic, long number)
    {
        var records = new List<PlacedRecord>();
        long next = 0;
        while (true)
        {
            var wanted = new FetchPartition { Topic = topic, Offset = next };
            var fetched = await NodeClient.RetryAsync(() => node.ReadHereAsync(wanted, CallTime), WaitLimit);
            if (fetched.Error is not null || fetched.Batches.Length == 0)
            {
                return records.Where(r => r.Value == new RecordValue(Writer, number)).Select(r => r.Offset).FirstOrDefault(-1);
            }

            ReplicaReader.AddRecords(fetched, next, records);
            next = records[^1].Offset + 1;
        }
    }
}
