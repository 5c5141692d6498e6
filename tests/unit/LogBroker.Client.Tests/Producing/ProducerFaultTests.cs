using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using LogBroker.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>Records are written exactly once and in order despite broker and network faults.</summary>
public sealed class ProducerFaultTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    public static TheoryData<string> Faults => ["none", "cut", "lost ack", "busy", "unknown", "mixed", "not leader"];

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task RecordsAreWrittenOnceAndInOrderWithFiveInFlight(string fault)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 3));
        broker.OnBatch = FaultInjector(fault);
        broker.Refusal = fault == "not leader" ? ErrorCode.NotLeader : ErrorCode.Busy;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer(Clients.SmallBatches);

        var reportedOffsets = new List<long>[] { [], [], [] };
        var reportedErrors = new List<Exception>();
        for (int i = 0; i < 3000; i++)
        {
            await producer.EnqueueAsync("t", Record(i, i % 3), (_, in receipt, error) =>
            {
                if (error is not null)
                {
                    reportedErrors.Add(error);
                }
                else
                {
                    reportedOffsets[receipt.Partition].Add(receipt.Offset);
                }
            });
        }

        await producer.FlushAsync().WaitAsync(WaitLimit);

        for (int p = 0; p < 3; p++)
        {
            int partition = p;
            Assert.Equal(Enumerable.Range(0, 1000).Select(i => Text((i * 3) + partition)), broker.Partition("t", p).Values());
            Assert.Equal(Enumerable.Range(0, 1000).Select(i => (long)i), reportedOffsets[p]);
        }

        Assert.Empty(reportedErrors);
        Assert.Equal(0, broker.EpochsBumped);
        Assert.Equal(1, broker.ProducersBegun);
        Assert.Equal(0, producer.BufferedBytes);
    }

    [Fact]
    public async Task EachRecordIsWrittenOnceWhenTheBrokerIsKilledWithBatchesInFlight()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer(Clients.SmallBatches);
        int sent = 0;
        for (int round = 0; round < 4; round++)
        {
            for (int i = 0; i < 500; i++, sent++)
            {
                await producer.EnqueueAsync("t", Record(sent, sent % 2));
            }

            await broker.KillAsync();
            for (int i = 0; i < 100; i++, sent++)
            {
                await producer.EnqueueAsync("t", Record(sent, sent % 2));
            }

            await broker.StartAsync();
        }

        await producer.FlushAsync().WaitAsync(WaitLimit);
        for (int p = 0; p < 2; p++)
        {
            int partition = p;
            Assert.Equal(Enumerable.Range(0, sent / 2).Select(i => Text((i * 2) + partition)), broker.Partition("t", p).Values());
        }
    }

    [Fact]
    public async Task NoMoreThanFiveBatchesAreInFlight()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        var gate = new TaskCompletionSource();
        broker.AckGate = gate.Task;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer(Clients.SmallBatches);
        for (int i = 0; i < 2000; i++)
        {
            await producer.EnqueueAsync("t", Record(i, 0));
        }

        await Wait.UntilAsync(() => broker.BatchesSeen == 5);
        gate.SetResult();
        broker.AckGate = null;
        await producer.FlushAsync().WaitAsync(WaitLimit);
        Assert.Equal(5, broker.InFlightMost);
        Assert.Equal(2000, broker.Partition("t").Values().Count);
    }

    [Fact]
    public async Task APermanentFailureOfOneBatchFailsNoOtherBatch()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Refusal = ErrorCode.UnsupportedCompression;
        broker.OnBatch = (n, _) => n == 3 ? BatchAction.Refuse : BatchAction.Serve;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer(Clients.SmallBatches);
        var failed = new List<int>();
        for (int i = 0; i < 1000; i++)
        {
            await producer.EnqueueAsync(
                "t",
                Record(i, 0),
                (state, in _, error) =>
                {
                    if (error is not null)
                    {
                        Assert.Equal(ErrorCode.UnsupportedCompression, error.Reason);
                        failed.Add((int)state!);
                    }
                },
                i);
        }

        await producer.FlushAsync().WaitAsync(WaitLimit);
        Assert.NotEmpty(failed);
        Assert.Equal(Enumerable.Range(0, 1000).Except(failed).Select(Text), broker.Partition("t").Values());
        Assert.Equal(0, broker.EpochsBumped);
    }

    [Fact]
    public async Task AnExpiredProducerContinuesWithTheNextEpoch()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", Record(0, 0));
        broker.Partition("t").ForgetProducers();
        ProduceReceipt receipt = await producer.ProduceAsync("t", Record(1, 0));
        Assert.Equal(1, receipt.Offset);
        Assert.Equal(1, broker.EpochsBumped);
        Assert.Equal([Text(0), Text(1)], broker.Partition("t").Values());
    }

    [Fact]
    [Guarantee("An error means not written")]
    public async Task NoResponseUntilTheDeadlineIsAnUnknownOutcomeAndTheNextRecordFollowsInOrder()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.OnBatch = (n, _) => n == 1 ? BatchAction.WriteWithoutAck : BatchAction.Serve;
        var clock = new FakeTimeProvider();
        await using LogBrokerClient client = Clients.Of(broker, clock);
        var options = new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(5) };
        await using Producer producer = client.CreateProducer(options);
        Task<ProduceReceipt> unacknowledged = producer.ProduceAsync("t", Record(0, 0)).AsTask();
        await Wait.UntilAsync(() => broker.BatchesSeen == 1);
        clock.Advance(options.DeliveryTimeout);
        var e = await Assert.ThrowsAsync<OutcomeUnknownException>(() => unacknowledged.WaitAsync(WaitLimit));
        Assert.False(e.IsRetriable);
        Assert.Equal("t", e.Topic);
        Assert.Equal(0, e.Partition);
        await producer.ProduceAsync("t", Record(1, 0));
        Assert.Equal([Text(0), Text(1)], broker.Partition("t").Values());
        Assert.Equal(1, broker.EpochsBumped);
    }

    [Fact]
    [Guarantee("An error means not written")]
    public async Task WithoutABrokerUntilTheDeadlineTheErrorIsDefiniteAndNamesTheServer()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await Clients.ConnectAsync(client);
        var options = new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(5) };
        await using Producer producer = client.CreateProducer(options);
        await producer.ProduceAsync("t", Record(0, 0));
        await broker.KillAsync();
        LogBrokerException e = await UnavailableProducerTests.FailsForSureAsync(producer, 1);
        Assert.IsNotType<OutcomeUnknownException>(e);
        Assert.Contains(broker.Address, e.Message, StringComparison.Ordinal);
        await broker.StartAsync();
        await Clients.ConnectAsync(client);
        await producer.ProduceAsync("t", Record(2, 0));
        Assert.Contains(Text(2), broker.Partition("t").Values());
    }

    [Fact]
    public async Task WithoutIdempotenceALostAckIsAnUnknownOutcome()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.OnBatch = (n, _) => n == 1 ? BatchAction.WriteAndDisconnect : BatchAction.Serve;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer(new ProducerOptions { EnableIdempotence = false });
        var e = await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await producer.ProduceAsync("t", Record(0, 0)));
        Assert.Contains(broker.Address, e.Message, StringComparison.Ordinal);
        await producer.ProduceAsync("t", Record(1, 0));
        Assert.Equal(0, broker.ProducersBegun);
    }

    [Fact]
    public async Task FailuresOfEnqueuedRecordsAreThrownByTheNextFlushAndOnlyOnce()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Refusal = ErrorCode.InvalidTimestamp;
        broker.OnBatch = (_, _) => BatchAction.Refuse;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await producer.EnqueueAsync("t", Record(0, 0));
        var e = await Assert.ThrowsAsync<LogBrokerException>(() => producer.FlushAsync());
        Assert.Equal(ErrorCode.InvalidTimestamp, e.Reason);
        Assert.StartsWith("1 records", e.Message, StringComparison.Ordinal);
        await producer.FlushAsync();
    }

    [Fact]
    public async Task APartitionThatMovesToAnotherNodeKeepsItsOrder()
    {
        await using FakeBroker first = await FakeBroker.StartAsync(("t", 1));
        await using var second = new FakeBroker { NodeId = 2 };
        second.ShareTopic("t", first);
        await second.StartAsync();
        (int NodeId, string Address, int Epoch) leader = (1, first.Address, 1);
        first.LeaderOf = second.LeaderOf = _ => leader;
        first.Refusal = ErrorCode.NotLeader;
        await using LogBrokerClient client = Clients.Of(first);
        await using Producer producer = client.CreateProducer(Clients.SmallBatches);
        first.OnBatch = (n, _) =>
        {
            leader = n >= 6 ? (2, second.Address, 2) : leader;
            return n >= 6 ? BatchAction.Refuse : BatchAction.Serve;
        };
        for (int i = 0; i < 1000; i++)
        {
            await producer.EnqueueAsync("t", Record(i, 0));
        }

        await producer.FlushAsync().WaitAsync(WaitLimit);
        Assert.True(second.BatchesSeen > 0);
        Assert.Equal(Enumerable.Range(0, 1000).Select(Text), first.Partition("t").Values());
        Assert.Equal(0, first.EpochsBumped + second.EpochsBumped);
    }

    [Fact]
    public async Task ALateResponseForAnExpiredBatchIsNotMatchedToAnotherBatch()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Refusal = ErrorCode.InvalidTimestamp;
        broker.OnBatch = (n, _) => n == 2 ? BatchAction.Refuse : BatchAction.Serve;
        var gate = new TaskCompletionSource();
        broker.AckGate = gate.Task;
        var clock = new FakeTimeProvider();
        await using LogBrokerClient client = Clients.Of(broker, clock);
        var options = new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(5) };
        await using Producer producer = client.CreateProducer(options);
        Task<ProduceReceipt> late = producer.ProduceAsync("t", Record(0, 0)).AsTask();
        await Wait.UntilAsync(() => broker.BatchesSeen == 1);
        clock.Advance(options.DeliveryTimeout);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => late.WaitAsync(WaitLimit));
        ValueTask<ProduceReceipt> second = producer.ProduceAsync("t", Record(1, 0));
        await Wait.UntilAsync(() => broker.BatchesSeen == 2);

        // The responses now arrive in order: the late ack of the first batch, then the refusal of the second.
        broker.AckGate = null;
        gate.SetResult();
        var e = await Assert.ThrowsAsync<LogBrokerException>(async () => await second);
        Assert.Equal(ErrorCode.InvalidTimestamp, e.Reason);
        Assert.Equal([Text(0)], broker.Partition("t").Values());
    }

    [Fact]
    public async Task ACallbackThatProducesWhileMemoryIsFullLosesNothing()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        var options = new ProducerOptions { BufferBytes = 64 * 1024, BatchBytes = 4 * 1024 };
        await using Producer producer = client.CreateProducer(options);
        var more = new ConcurrentQueue<Task>();
        int reported = 0;
        for (int i = 0; i < 300; i++)
        {
            await producer.EnqueueAsync(
                "t",
                Record(i, i % 2) with { Headers = [new RecordHeader("padding", new byte[1000])] },
                (state, in _, _) =>
                {
                    int n = (int)state!;
                    Interlocked.Increment(ref reported);
                    ProducerRecord next = Record(n + 1000, n % 2) with { Headers = [new RecordHeader("padding", new byte[1000])] };
                    more.Enqueue(producer.EnqueueAsync("t", next, (_, in _, _) => Interlocked.Increment(ref reported)).AsTask());
                },
                i);
        }

        await Wait.UntilAsync(() => more.Count == 300);
        await Task.WhenAll(more).WaitAsync(WaitLimit);
        await producer.FlushAsync().WaitAsync(WaitLimit);
        Assert.Equal(600, reported);
        IEnumerable<string> all = broker.Partitions("t").SelectMany(p => p.Values()).Order(StringComparer.Ordinal);
        Assert.Equal(Enumerable.Range(0, 300).Concat(Enumerable.Range(1000, 300)).Select(Text), all);
        Assert.Equal(0, producer.BufferedBytes);
    }

    [Fact]
    [Guarantee("An error means not written")]
    public async Task ARefusalAfterALostResponseIsAnUnknownOutcome()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Refusal = ErrorCode.InvalidTimestamp;
        broker.OnBatch = (n, _) => n switch { 1 => BatchAction.WriteAndDisconnect, 2 => BatchAction.Refuse, _ => BatchAction.Serve };
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await producer.ProduceAsync("t", Record(0, 0)));
        Assert.Equal(1, (await producer.ProduceAsync("t", Record(1, 0))).Offset);
        Assert.Equal([Text(0), Text(1)], broker.Partition("t").Values());
    }

    [Fact]
    public async Task AFencedProducerWithALostResponseReportsAnUnknownOutcomeAndStops()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Refusal = ErrorCode.ProducerFenced;
        broker.OnBatch = (n, _) => n == 1 ? BatchAction.WriteAndDisconnect : BatchAction.Refuse;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await Assert.ThrowsAsync<OutcomeUnknownException>(async () => await producer.ProduceAsync("t", Record(0, 0)));
        var e = await Assert.ThrowsAsync<LogBrokerException>(async () => await producer.ProduceAsync("t", Record(1, 0)));
        Assert.Equal(ErrorCode.ProducerFenced, e.Reason);
    }

    [Fact]
    public async Task ARetryThatTheBrokerCallsADuplicateSucceeds()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Refusal = ErrorCode.DuplicateSequence;
        broker.OnBatch = (n, _) => n == 1 ? BatchAction.WriteAndDisconnect : BatchAction.Refuse;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        Assert.True((await producer.ProduceAsync("t", Record(0, 0))).IsDuplicate);
        Assert.Equal(0, broker.EpochsBumped);
    }

    /// <summary>A first attempt is a duplicate only of another producer's batch, whose id a restored broker has allocated again.</summary>
    [Theory]
    [InlineData(ErrorCode.OutOfOrderSequence)]
    [InlineData(ErrorCode.DuplicateSequence)]
    public async Task AnUnexpectedSequenceAtTheBrokerIsResolvedByTheNextProducerEpoch(ErrorCode refusal)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Refusal = refusal;
        broker.OnBatch = (n, _) => n == 2 ? BatchAction.Refuse : BatchAction.Serve;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", Record(0, 0));
        Assert.Equal(1, (await producer.ProduceAsync("t", Record(1, 0))).Offset);
        Assert.Equal(1, broker.EpochsBumped);
    }

    internal static ProducerRecord Record(int i, int partition) => new(Encoding.UTF8.GetBytes(Text(i))) { Partition = partition };

    internal static string Text(int i) => i.ToString("D8", CultureInfo.InvariantCulture);

    /// <summary>Draws from a fixed seed: a fixed period could hit the same batch for ever.</summary>
    private static Func<int, FakePartition, BatchAction> FaultInjector(string fault)
    {
        var random = new Random(20260214);
        BatchAction[] faults = fault switch
        {
            "cut" => [BatchAction.Disconnect],
            "lost ack" => [BatchAction.WriteAndDisconnect],
            "busy" or "not leader" => [BatchAction.Refuse],
            "unknown" => [BatchAction.WriteAndReportUnknown],
            "mixed" => [BatchAction.WriteAndDisconnect, BatchAction.Refuse, BatchAction.WriteAndReportUnknown, BatchAction.Disconnect],
            _ => [BatchAction.Serve],
        };
        return (_, _) => random.Next(6) == 0 ? faults[random.Next(faults.Length)] : BatchAction.Serve;
    }
}
