using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>Retention deletes the offsets before 6 while a reader is on its way.</summary>
public sealed class OvertakenReaderTests
{
    [Fact]
    public async Task AReadReturnsTheRecordsBeforeTheGapAndThrows()
    {
        await using FakeBroker broker = await OvertakingAtAsync(2);
        await using LogBrokerClient client = Clients.Of(broker);
        List<long> offsets = [];

        var gap = await Assert.ThrowsAsync<RecordsDeletedException>(async () =>
        {
            await foreach (ConsumedRecord record in client.ReadAsync("t", Position.Start, Position.End))
            {
                offsets.Add(record.Offset);
            }
        });
        Assert.Equal([0, 1], offsets);
        Assert.Equal((2, 6), (gap.FirstOffset, gap.NextOffset));
        Assert.Contains("continue at offset 6", gap.Message);
    }

    [Theory]
    [InlineData(2, true, false)]
    [InlineData(2, false, true)]
    [InlineData(0, false, false)]
    public async Task AllowedGapsThoseOfARestoreAndALookedUpStartRaiseNoAlarm(int overtakenAt, bool allowsGaps, bool isRestored)
    {
        await using FakeBroker broker = await OvertakingAtAsync(overtakenAt);
        await using LogBrokerClient client = Clients.Of(broker);
        if (isRestored)
        {
            broker.Partition("t").Gaps.Add(new() { FromOffset = 2, UntilOffset = 6 });
        }

        var options = new ReadOptions { AllowGaps = allowsGaps, FailOnTruncation = isRestored };
        var offsets = await client.ReadAsync("t", Position.Start, Position.End, options: options).Select(r => r.Offset).ToListAsync();
        Assert.Equal([.. Enumerable.Range(0, overtakenAt).Select(offset => (long)offset), 6, 7], offsets);
    }

    [Fact]
    public async Task ABatchEndsBeforeTheGapAndTheNextPollThrows()
    {
        await using FakeBroker broker = await OvertakingAtAsync(2);
        await using LogBrokerClient client = Clients.Of(broker);
        await using Consumer consumer = client.CreateConsumer("g", "t");
        await using var batches = consumer.ConsumeBatchesAsync(100, TimeSpan.FromHours(1)).GetAsyncEnumerator();

        Assert.True(await batches.MoveNextAsync());
        Assert.Equal([0, 1], batches.Current.Select(r => r.Offset));
        await Assert.ThrowsAsync<RecordsDeletedException>(async () => await batches.MoveNextAsync());
        Assert.Equal(6, consumer.Assignment[0].Committed);
    }

    [Theory]
    [InlineData(2, 8, 4)]
    [InlineData(0, 0, 2)]
    public async Task ConsumeContinuesAndExitsWith8IfItMissedRecords(int overtakenAt, int exitCode, int lines)
    {
        await using FakeBroker broker = await OvertakingAtAsync(overtakenAt);
        CliCall call = await CliCall.RunAsync(broker, ["consume", "t", "-f", "%o", "-q"]);

        Assert.Equal((exitCode, lines), (call.ExitCode, call.Output.Count(c => c == '\n')));
        Assert.Equal(exitCode == 8, call.Error.Contains("offsets 2 to 5 were deleted", StringComparison.Ordinal));
    }

    /// <summary>The topic "t" has the offsets 0 to 7. It is trimmed when the fetch for an offset arrives.</summary>
    private static async Task<FakeBroker> OvertakingAtAsync(long offset)
    {
        FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < 8; i++)
        {
            await producer.ProduceAsync("t", ProducerFaultTests.Record(i, 0));
        }

        broker.ModifyFetchResponse = response =>
        {
            if (response.Partitions[0].LogStartOffset == 0)
            {
                response.Partitions[0].Batches = broker.Partition("t").Fetch(0, int.MaxValue, knownEnd: offset).Batches;
            }
        };
        broker.FetchFault = fetch =>
        {
            if (fetch.Offset == offset)
            {
                broker.Partition("t").Trim(6);
            }

            return ErrorCode.None;
        };
        return broker;
    }
}
