using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>A consumer that repeats its fetch skips its idle partitions, and still sees every change of them.</summary>
public sealed class IdlePartitionsTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    private readonly IdlePartitions _idle = new();

    [Fact]
    public async Task Only_a_partition_that_was_read_to_its_end_is_idle()
    {
        await using TestBroker broker = await OpenWithOneIdlePartition();
        Assert.False(_idle.IsIdle(0));
        Assert.True(_idle.IsIdle(1));
    }

    [Fact]
    public async Task Records_that_arrive_between_two_fetches_are_returned()
    {
        await using TestBroker broker = await OpenWithOneIdlePartition();
        await broker.ProduceOk("b", 0, TestBatches.Of(3));
        using FetchedSlices response = await Fetch(broker, idleFrom: 2);
        Assert.Equal(new Offset(5), response.Items[1].Slice.NextOffset);
    }

    [Fact]
    public async Task Records_of_an_idle_partition_wake_the_fetch()
    {
        await using TestBroker broker = await OpenWithOneIdlePartition();
        Task<FetchedSlices> poll = Fetch(broker, idleFrom: 2, busyFrom: 1);
        Assert.False(poll.IsCompleted);
        await broker.ProduceOk("b", 0, TestBatches.Of(1));
        using FetchedSlices response = await poll;
        Assert.Equal(0, response.Items[0].Slice.Length);
        Assert.Equal(new Offset(3), response.Items[1].Slice.NextOffset);
    }

    [Fact]
    public async Task A_consumer_that_seeks_back_gets_the_records()
    {
        await using TestBroker broker = await OpenWithOneIdlePartition();
        using FetchedSlices response = await Fetch(broker, idleFrom: 0);
        Assert.Equal(2, TestBroker.Records(response.Items[1].Slice).Count());
    }

    [Fact]
    public async Task A_new_log_start_is_reported()
    {
        await using TestBroker broker = await OpenWithOneIdlePartition();
        Assert.True((await broker.DeleteRecords("b", before: 2)).IsOk);
        using FetchedSlices response = await Fetch(broker, idleFrom: 2);
        Assert.Equal(new Offset(2), response.Items[1].LogStart);
    }

    [Fact]
    public async Task A_deleted_topic_is_reported()
    {
        await using TestBroker broker = await OpenWithOneIdlePartition();
        Assert.True((await broker.DeleteTopic("b")).IsOk);
        using FetchedSlices response = await Fetch(broker, idleFrom: 2);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, response.Items[1].Error?.Code);
    }

    /// <summary>Topic a has one record, which every fetch from offset 0 returns at once. Topic b has two, and is read at its end.</summary>
    private async Task<TestBroker> OpenWithOneIdlePartition()
    {
        TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        await broker.Create("b");
        await broker.ProduceOk("a", 0, TestBatches.Of(1));
        await broker.ProduceOk("b", 0, TestBatches.Of(2));
        (await Fetch(broker, idleFrom: 2)).Dispose();
        return broker;
    }

    private async Task<FetchedSlices> Fetch(TestBroker broker, long idleFrom, long busyFrom = 0)
    {
        FetchItem[] items =
        [
            new(new TopicPartition("a", 0), new Offset(busyFrom), 1 << 20, Epoch.None),
            new(new TopicPartition("b", 0), new Offset(idleFrom), 1 << 20, Epoch.None),
        ];
        var command = new FetchCommand(items, 1, 1 << 20, 60_000) { Idle = _idle };
        return (await broker.Broker.Fetch(command, CancellationToken.None).AsTask().WaitAsync(WaitLimit)).Value;
    }
}
