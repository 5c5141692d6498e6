namespace LogBroker.Client.Tests;

/// <summary>A producer allocates nothing per record.</summary>
/// <remarks>Runs alone, because garbage collections caused by parallel tests add to a thread's count of allocated bytes.</remarks>
[CollectionDefinition(nameof(AllocationTests), DisableParallelization = true)]
[Collection(nameof(AllocationTests))]
public sealed class AllocationTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task EnqueueingAllocatesNothingPerRecord(bool inScope)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer shared = client.CreateProducer();
        Producer producer = inScope ? shared.CreateFlushScope() : shared;
        var record = new ProducerRecord(new byte[100]);
        await producer.ProduceAsync("t", record);
        long least = long.MaxValue;
        for (int round = 0; round < 5; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            int done = 0;
            while (done < 2000 && producer.EnqueueAsync("t", record) is { IsCompletedSuccessfully: true })
            {
                done++;
            }

            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
            Assert.Equal(2000, done);
            await producer.FlushAsync();
        }

        // Allows an occasional batch object, but no allocation for each of the 2,000 records.
        Assert.InRange(least, 0, 2000);
    }
}
