using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>When a fetch loop fails, the caller gets the error and the next poll reads all records.</summary>
public sealed class FetcherTests
{
    /// <summary>Regression: a server's fetch loop ended but stayed registered, so all later reads from that server hung.</summary>
    [Theory]
    [InlineData(ErrorCode.PartitionQuarantined)]
    [InlineData(ErrorCode.Internal)]
    [InlineData(ErrorCode.UnknownTopicOrPartition)]
    public async Task AFailedLogStartLookupFailsItsPartitionAndTheNextPollResumes(ErrorCode code)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await ProduceEverywhereAsync(client, 0);
        await using Consumer consumer = client.CreateConsumer("g", "t");
        using var seen = new Seen(consumer);
        await seen.ReadUntilAsync(6);

        // The log start lookup never succeeds. Otherwise a fetch that was refused earlier would rightly fail as out of range.
        int offsetRequests = 0;
        broker.ListFault = _ => Interlocked.Increment(ref offsetRequests) > 0 ? code : ErrorCode.None;
        broker.FetchFault = p => p.Partition == 0 && Volatile.Read(ref offsetRequests) == 0 ? ErrorCode.OffsetOutOfRange : ErrorCode.None;
        await ProduceEverywhereAsync(client, 3);
        Task reading = seen.ReadUntilAsync(12);
        await Wait.UntilAsync(() => Volatile.Read(ref offsetRequests) > 0);

        // An unknown topic is not reported to the caller.
        if (code != ErrorCode.UnknownTopicOrPartition)
        {
            Assert.Equal(code, (await Assert.ThrowsAsync<LogBrokerException>(() => reading)).Reason);
            reading = seen.ReadUntilAsync(12);
        }

        await reading;
    }

    /// <summary>Regression: a bad response ended the fetch loop, and its memory was released while the reader still used it.</summary>
    [Fact]
    public async Task AResponseForTheWrongPartitionFailsReadsFromThatServerAndTheNextPollResumes()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await ProduceEverywhereAsync(client, 0);
        int twisted = 0;
        broker.ModifyFetchResponse = response =>
        {
            if (response.Partitions.Count == 2 && Interlocked.Exchange(ref twisted, 1) == 0)
            {
                response.Partitions[1].Partition = 7;
            }
        };
        await using Consumer consumer = client.CreateConsumer("g", "t");
        using var seen = new Seen(consumer);
        for (int partition = 0; partition < 2; partition++)
        {
            LogBrokerException failure = await Assert.ThrowsAsync<LogBrokerException>(() => seen.ReadUntilAsync(int.MaxValue));
            Assert.Contains("partitions that the fetch did not request", failure.Message);
        }

        await ProduceEverywhereAsync(client, 3);
        await seen.ReadUntilAsync(12);
    }

    private static async Task ProduceEverywhereAsync(LogBrokerClient client, int from)
    {
        await ConsumerRun.ProduceAsync(client, from, 3);
        await ConsumerRun.ProduceAsync(client, from, 3, partition: 1);
    }

    /// <summary>Collects the records that a consumer has delivered.</summary>
    private sealed class Seen(Consumer consumer) : IDisposable
    {
        private readonly HashSet<(int, long)> _records = [];
        private readonly CancellationTokenSource _waitLimit = new(TimeSpan.FromSeconds(30));

        public async Task ReadUntilAsync(int count)
        {
            await foreach (ConsumedRecord record in consumer.ConsumeAsync(_waitLimit.Token))
            {
                _records.Add((record.Partition, record.Offset));
                if (_records.Count == count)
                {
                    return;
                }
            }
        }

        public void Dispose() => _waitLimit.Dispose();
    }
}
