namespace LogBroker.Client.Tests;

/// <summary>A time window includes every record whose timestamp lies in it.</summary>
public sealed class TimeWindowTests
{
    private static readonly long[] Times = [1_000, 2_000, 9_999_000, 3_000, 500, 4_000, 5_000, 2_500];

    /// <summary>Regression: one producer's clock was ahead, and the records after its record appeared in no window.</summary>
    [Theory]
    [InlineData("@1:@5", new long[] { 1_000, 2_000, 3_000, 4_000, 2_500 })]
    [InlineData("start:@3", new long[] { 1_000, 2_000, 500, 2_500 })]
    [InlineData("3:@3", new long[] { 500, 2_500 })]
    [InlineData("@4:@6", new long[] { 4_000, 5_000 })]
    [InlineData("@6:@7", new long[0])]
    [InlineData("0:3", new long[] { 1_000, 2_000, 9_999_000 })]
    public async Task ATimeWindowSelectsRecordsByTheirOwnTimestamps(string range, long[] times)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using (Producer producer = client.CreateProducer())
        {
            foreach (long ms in Times)
            {
                var record = new ProducerRecord(ReadOnlyMemory<byte>.Empty) { Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(ms) };
                await producer.ProduceAsync("t", record);
            }
        }

        PositionRange window = PositionRange.Parse(range);
        Assert.Equal(times, await client.ReadAsync("t", window.From, window.Until).Select(r => r.TimestampMs).ToArrayAsync());
        List<ReadEvent> events = await client.ReadEventsAsync(["t"], window.From, window.Until).ToListAsync();
        Assert.DoesNotContain(events, e => e.Kind == ReadEventKind.Gap);
        Assert.Equal(ReadEventKind.End, events[^1].Kind);
    }
}
