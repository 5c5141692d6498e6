using System.Buffers;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>A Kafka producer without state continues at any sequence, and no batch is acknowledged unless it was written.</summary>
[Guarantee("No duplicates and no reordering")]
public sealed class ForgottenProducerTests
{
    private const int ExpiryMs = 3_600_000;

    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public async Task AProducerContinuesAfterItsExpiryAndAfterTheTopicWasCreatedAgain()
    {
        await using TestBroker node = await Open();
        var connection = new Outcomes();
        Assert.Null(Produce(node, connection, 0));
        Forget(node);
        Assert.Equal(ErrorCode.UnknownProducer, (await node.Produce("orders", 0, ProducerBatches.Of(7, 0, 1))).Error!.Code); // gRPC
        Assert.Null(Produce(node, connection, 1));
        Assert.Null(Produce(node, connection, 1));
        Assert.Equal(2, (await node.ReadAll("orders")).Count);

        Assert.True((await node.DeleteTopic("orders")).IsOk);
        await node.Create("orders");
        Assert.Null(Produce(node, connection, 2));
        Assert.Equal(ErrorCode.OutOfOrderSequence, Produce(node, connection, 4));
        Assert.Single(await node.ReadAll("orders"));
    }

    /// <summary>KAFKA-15591: the first batch arrives before the topic exists, and the second after.</summary>
    [Fact]
    public async Task NoBatchOvertakesOneThatWasRefusedOnItsConnectionHoweverOftenItIsSent()
    {
        await using TestBroker node = await TestBroker.Open();
        var connection = new Outcomes();
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Produce(node, connection, 0));
        await node.Create("orders");
        for (int attempt = 0; attempt < 4; attempt++)
        {
            Assert.NotNull(Produce(node, connection, 1));
        }

        Assert.Null(Produce(node, connection, 0));
        Assert.Null(Produce(node, connection, 1));
        Assert.Equal(2, (await node.ReadAll("orders")).Count);
    }

    [Fact]
    public async Task ARefusalByTopicIdAlsoBlocksLaterBatches()
    {
        await using TestBroker node = await Open();
        var connection = new Outcomes();
        var byId = new TopicPartition(node.Broker.Topics.Find("orders")!.Id.ToString(), 0);
        node.Broker.RecordRefusal(byId, ProducerBatches.Of(7, 0, 5), connection);
        Assert.Equal(ErrorCode.UnknownProducer, Produce(node, connection, 6));
        Assert.Null(Produce(node, connection, 5));
        Assert.Null(Produce(node, connection, 6));
    }

    [Fact]
    public async Task AnEvictedRefusalStillBlocksLaterBatches()
    {
        await using TestBroker node = await Open();
        var connection = new Outcomes();
        for (int partition = 0; partition <= EarlierRefusals.RefusalsPerStreamMax; partition++)
        {
            node.Broker.RecordRefusal(new TopicPartition("orders", partition), ProducerBatches.Of(7, 0, 0), connection);
        }

        Assert.Equal(ErrorCode.UnknownProducer, Produce(node, connection, 1));
        Assert.Null(Produce(node, connection, 0));
    }

    /// <summary>The batch was resent to another leader, and the leadership has returned since.</summary>
    [Fact]
    public async Task AnOldRefusalDoesNotStopAProducer()
    {
        await using TestBroker node = await Open();
        var connection = new Outcomes();
        node.Broker.RecordRefusal(Orders, ProducerBatches.Of(7, 0, 5), connection);
        node.Time.Advance(TimeSpan.FromMilliseconds(EarlierRefusals.SettledAfterMs));
        Assert.Null(Produce(node, connection, 100));
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("restart")]
    [InlineData("crash")]
    [InlineData("lost state")]
    public async Task ASkippedBatchIsNeverReportedAsADuplicate(string what)
    {
        await using TestBroker node = await Open();
        Assert.Null(Produce(node, new Outcomes(), 0));
        Forget(node);
        for (int sequence = 2; sequence < 10; sequence++)
        {
            Assert.Null(Produce(node, new Outcomes(), sequence));
        }

        Assert.Equal(ErrorCode.DuplicateSequence, Produce(node, new Outcomes(), 2));
        if (what == "lost state")
        {
            node.State.Wipe();
        }

        if (what != "nothing")
        {
            await (what == "restart" ? node.Restart() : node.Crash(LossMode.LoseUnsynced));
        }

        Assert.Equal(ErrorCode.OutOfOrderSequence, Produce(node, new Outcomes(), 1));
        Assert.Null(Produce(node, new Outcomes(), 9));
        Assert.Null(Produce(node, new Outcomes(), 10));
        Assert.Equal(10, (await node.ReadAll("orders")).Count);
    }

    [Fact]
    public void ASkippedBatchIsNoDuplicateForTheNextLeader()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Checks.UncheckedTopics.Add("orders"); // the invariants know only producers that begin with the sequence number 0
        cluster.Create("orders", 1);
        Assert.Null(Produce(cluster, 1));
        cluster.Kill(cluster.WaitForLeader(Orders));
        Assert.Equal(ErrorCode.OutOfOrderSequence, Produce(cluster, 0));
        Assert.Null(Produce(cluster, 2));
    }

    /// <summary>A replica that has not forgotten the producer sees its sequences jump, in either direction.</summary>
    [Fact]
    [Trait(TestTraits.Category, TestTraits.Sampled)]
    public void OnlyWrittenBatchesAreDuplicatesAcrossSequenceJumpsAndSnapshots()
    {
        int duplicates = 0;
        for (int seed = 0; seed < TestEffort.Sample(200); seed++)
        {
            var random = new Random(seed);
            var table = new ProducerTable(10, long.MaxValue);
            var written = new HashSet<int>();
            int origin = seed % 2 == 0 ? 0 : int.MaxValue - 20;
            int next = 0;
            for (int step = 0; step < 60; step++)
            {
                int at = random.Next(10) == 0 ? random.Next(60) : next;
                bool isInLog = random.Next(8) > 0;
                table.Append(BatchAt(origin, at), new Offset(step), new Offset(step + 1), new Epoch(1), -1, 0);
                table.Commit(isInLog ? 1 : 0);
                if (isInLog)
                {
                    written.Add(at);
                    next = at + 1;
                }

                if (random.Next(15) == 0)
                {
                    byte[] snapshot = ProducerSnapshot.Write(table, new Offset(step + 1), 0);
                    table = new ProducerTable(10, long.MaxValue);
                    Assert.NotNull(ProducerSnapshot.Read(snapshot, table, new Offset(step + 1), 0));
                }

                for (int retry = 0; retry < 120; retry++)
                {
                    SequenceVerdict verdict = table.Check(BatchAt(origin, retry), mayHaveSkipped: true);
                    bool isOldDuplicate = verdict.Error?.Code == ErrorCode.DuplicateSequence;
                    Assert.True(written.Contains(retry) || !(verdict.IsDuplicate || isOldDuplicate), $"seed {seed}, step {step}");
                    duplicates += isOldDuplicate ? 1 : 0;
                }
            }
        }

        Assert.True(duplicates > 0);
    }

    private static ProducerBatch BatchAt(int origin, int index)
    {
        int first = (int)((origin + (2L * index)) & int.MaxValue);
        return new ProducerBatch(new ProducerId(7), 0, first, (int)((first + 1L) & int.MaxValue), 0, null);
    }

    private static async Task<TestBroker> Open()
    {
        TestBroker node = await TestBroker.Open(with: s => s with { ProducerExpiryMs = ExpiryMs, RetentionCheckMs = 1_000 });
        await node.Create("orders");
        return node;
    }

    private static void Forget(TestBroker node)
    {
        node.Time.Advance(TimeSpan.FromMilliseconds(2 * ExpiryMs));
        node.Pump();
    }

    private static ErrorCode? Produce(TestBroker node, Outcomes connection, int sequence)
    {
        Outcome outcome = Send(node.Broker, connection, sequence);
        node.Pump();
        return outcome.Response.Error?.Code;
    }

    private static ErrorCode? Produce(SimThreeNodes cluster, int sequence)
    {
        ErrorCode? code = null;
        cluster.Until(() =>
        {
            code = cluster.Call(cluster.WaitForLeader(Orders), b => Send(b, new Outcomes(), sequence).Value).Error?.Code;
            return code is not (ErrorCode.NotLeader or ErrorCode.OutcomeUnknown);
        });
        return code;
    }

    private static Outcome Send(Broker broker, Outcomes connection, int sequence)
    {
        Outcome outcome = connection.Next();
        var command = new ProduceCommand(Orders, outcome.Id, RequiredAcks.Quorum, 30_000, Epoch.None)
        {
            IsFromKafka = true,
            MayStartAtAnySequence = true,
        };
        _ = broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(ProducerBatches.Of(7, 0, sequence))), connection);
        return outcome;
    }
}
