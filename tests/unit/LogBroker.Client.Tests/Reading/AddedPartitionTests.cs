using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

public sealed class AddedPartitionTests
{
    [Fact]
    public async Task AReaderThatFollowsAllPartitionsReadsANewOneFromItsStart()
    {
        var clock = new FakeTimeProvider();
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker, clock);
        await using IAsyncEnumerator<ReadEvent> events = client.ReadEventsAsync(["t"], Position.End).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        Assert.Equal(ReadEventKind.CaughtUp, events.Current.Kind);

        broker.AddPartition("t");
        await using LogBrokerClient writer = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(writer, 0, 1, partition: 1);
        Task<bool> next = events.MoveNextAsync().AsTask();
        await Wait.UntilAsync(() =>
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
            return next.IsCompleted;
        });
        Assert.True(await next);
        Assert.Equal((ReadEventKind.Record, 1, 0), (events.Current.Kind, events.Current.Partition, events.Current.Offset));
    }
}
