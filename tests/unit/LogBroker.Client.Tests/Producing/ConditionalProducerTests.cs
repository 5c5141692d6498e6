using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>A conditional record is written at its expected offset, or not at all.</summary>
public sealed class ConditionalProducerTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task ARecordIsWrittenAtItsExpectedOffsetOrNotAtAll()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        Assert.Equal(0, (await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0) with { ExpectedOffset = 0 })).Offset);
        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(
            async () => await producer.ProduceAsync("t", ProducerFaultTests.Record(1, 0) with { ExpectedOffset = 0 }));
        Assert.Equal(ErrorCode.OffsetMismatch, refused.Reason);
        Assert.False(refused.IsRetriable);
        Assert.Equal(1, (await producer.ProduceAsync("t", ProducerFaultTests.Record(2, 0) with { ExpectedOffset = 1 })).Offset);
        Assert.Equal([ProducerFaultTests.Text(0), ProducerFaultTests.Text(2)], broker.Partition("t").Values());
        Assert.Equal(0, broker.EpochsBumped);
    }

    [Fact]
    public async Task AConditionalRecordGetsItsOwnBatchAndOrderIsPreserved()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0));
        var handed = new List<ValueTask<ProduceReceipt>>();
        for (int i = 1; i <= 60; i++)
        {
            // Every tenth record has a condition, and every third condition is wrong.
            long? expected = i % 10 == 0 ? i % 30 == 0 ? 1_000 : i - (i / 30) : null;
            handed.Add(producer.ProduceAsync("t", ProducerFaultTests.Record(i, 0) with { ExpectedOffset = expected }));
        }

        for (int i = 1; i <= 60; i++)
        {
            if (i % 30 == 0)
            {
                LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(async () => await handed[i - 1]);
                Assert.Equal(ErrorCode.OffsetMismatch, refused.Reason);
            }
            else
            {
                Assert.Equal(i - (i / 30), (await handed[i - 1]).Offset);
            }
        }

        IEnumerable<string> written = Enumerable.Range(0, 61).Where(i => i == 0 || i % 30 != 0).Select(ProducerFaultTests.Text);
        Assert.Equal(written, broker.Partition("t").Values());
        Assert.Equal(0, broker.EpochsBumped);
    }

    [Theory]
    [InlineData("cut")]
    [InlineData("unknown")]
    public async Task ARetryOfASuccessfulConditionalWriteSucceeds(string fault)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.OnBatch = (n, _) =>
            n != 2 ? BatchAction.Serve : fault == "cut" ? BatchAction.WriteAndDisconnect : BatchAction.WriteAndReportUnknown;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0));
        ProduceReceipt receipt = await producer.ProduceAsync("t", ProducerFaultTests.Record(1, 0) with { ExpectedOffset = 1 })
            .AsTask().WaitAsync(WaitLimit);
        Assert.Equal(1, receipt.Offset);
        Assert.True(receipt.IsDuplicate);
        Assert.Equal(2, broker.Partition("t").End);
    }

    [Fact]
    public async Task AConditionThatCanNeverHoldAgainIsADefiniteFailureAfterALostAttempt()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.OnBatch = (n, partition) =>
        {
            if (n != 2)
            {
                return BatchAction.Serve;
            }

            using var other = new BatchBuilder(1024);
            Assert.True(other.TryAppend(0, OptionalBytes.Null, "other"u8));
            Assert.Equal(ErrorCode.None, partition.Append(other.Finish(ProducerId.None, -1, -1).Span).Error);
            return BatchAction.Disconnect;
        };
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0));
        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(
            async () => await producer.ProduceAsync("t", ProducerFaultTests.Record(1, 0) with { ExpectedOffset = 1 }));
        Assert.Equal(ErrorCode.OffsetMismatch, refused.Reason);
        Assert.Equal(2, (await producer.ProduceAsync("t", ProducerFaultTests.Record(2, 0))).Offset);
        Assert.Equal(0, broker.EpochsBumped);
    }

    /// <summary>Regression: the failure was definite, although the lost attempt could still arrive when its condition held.</summary>
    [Theory]
    [Guarantee("An error means not written")]
    [InlineData(ErrorCode.OffsetMismatch, 5, 1, ErrorCode.OutcomeUnknown)]
    [InlineData(ErrorCode.KeyVersionMismatch, -1, 3, ErrorCode.OutcomeUnknown)]
    [InlineData(ErrorCode.KeyVersionMismatch, 3, -1, ErrorCode.OutcomeUnknown)]
    [InlineData(ErrorCode.KeyVersionMismatch, 3, 2, ErrorCode.OutcomeUnknown)]
    [InlineData(ErrorCode.KeyVersionMismatch, 0, 3, ErrorCode.KeyVersionMismatch)]
    public async Task AfterALostAttemptAConditionThatMayHoldAgainHasAnUnknownOutcome(
        ErrorCode mismatch, long expected, long actual, ErrorCode reported)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.Refusal = mismatch;
        broker.ActualOfMismatch = actual;
        broker.OnBatch = (n, _) => n switch
        {
            1 or 3 => BatchAction.Refuse,
            2 => BatchAction.Disconnect,
            _ => BatchAction.Serve,
        };
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        ProducerRecord plain = ProducerFaultTests.Record(0, 0) with { Key = "k"u8.ToArray() };
        ProducerRecord conditional =
            mismatch == ErrorCode.OffsetMismatch ? plain with { ExpectedOffset = expected } : plain with { ExpectedKeyVersion = expected };
        async Task<ErrorCode> FailureAsync() =>
            (await Assert.ThrowsAnyAsync<LogBrokerException>(async () => await producer.ProduceAsync("t", conditional))).Reason;

        Assert.Equal(mismatch, await FailureAsync());
        Assert.Equal(reported, await FailureAsync());
        Assert.Equal(0, (await producer.ProduceAsync("t", plain)).Offset);
    }

    [Fact]
    public async Task InvalidConditionsAreRefusedAtOnce()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        ProducerRecord record = ProducerFaultTests.Record(0, 0) with { Key = null };
        foreach (ProducerRecord bad in new[]
        {
            record with { ExpectedOffset = -1 },
            record with { ExpectedKeyVersion = -1 },
            record with { Key = "k"u8.ToArray(), ExpectedKeyVersion = -2 },
        })
        {
            await Assert.ThrowsAsync<ArgumentException>(async () => await producer.ProduceAsync("t", bad));
        }

        Assert.Equal(0, broker.BatchesSeen);
    }
}
