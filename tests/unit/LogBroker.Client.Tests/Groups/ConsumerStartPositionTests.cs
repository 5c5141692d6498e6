using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>How a consumer recovers when it cannot determine the start position of a partition.</summary>
public sealed class ConsumerStartPositionTests
{
    /// <summary>Regression: the first poll failed and the second hung, even after a seek.</summary>
    [Fact]
    public async Task WithoutAStartPositionEachPollFailsUntilASeek()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await using Consumer consumer = client.CreateConsumer(ConsumerRun.Options() with { AutoOffsetReset = AutoOffsetReset.None });
        for (int poll = 0; poll < 3; poll++)
        {
            LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => ConsumerRun.TakeAsync(consumer, 1));
            Assert.Equal(ErrorCode.OffsetOutOfRange, refused.Reason);
        }

        await consumer.SeekAsync(new TopicPartition("t", 0), Position.At(3));
        Assert.Equal(["3", "4"], await ConsumerRun.TakeAsync(consumer, 2));
    }

    /// <summary>Regression: after one non-retriable failure, the partition stayed assigned but was never read.</summary>
    [Fact]
    public async Task AFailedStartPositionLookupIsRetriedAtTheNextPoll()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 5);
        broker.Groups.CommittedFault = static () => ErrorCode.InvalidArgument;
        await using Consumer consumer = client.CreateConsumer("g", "t");
        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => ConsumerRun.TakeAsync(consumer, 1));
        Assert.Equal(ErrorCode.InvalidArgument, refused.Reason);
        broker.Groups.CommittedFault = static () => ErrorCode.None;
        Assert.Equal(["0", "1"], await ConsumerRun.TakeAsync(consumer, 2));
    }

    /// <summary>A seek in OnAssigned sets the start position, but the committed offset is still fetched.</summary>
    [Fact]
    public async Task ASeekInOnAssignedDoesNotHideTheCommittedOffset()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await (await client.Groups.PlanResetAsync("g", Position.At(4), ["t"])).ApplyAsync();
        await using Consumer consumer = client.CreateConsumer(ConsumerRun.Options() with
        {
            OnAssigned = async (c, partitions, ct) => await c.SeekAsync(partitions[0], Position.At(1), ct),
        });
        Assert.Equal(["1", "2"], await ConsumerRun.TakeAsync(consumer, 2));
        await Wait.UntilAsync(() => consumer.Assignment[0].Committed == 4);
    }
}
