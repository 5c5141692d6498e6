using LogBroker.Client;
using LogBroker.Features.Tests.Handling;

namespace LogBroker.Features.Tests.Sdk;

/// <summary>An untyped record that is kept never shows the bytes of another one.</summary>
public sealed class KeptRecordTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private const int Count = 20_000;

    [Theory]
    [InlineData(Compression.None)]
    [InlineData(Compression.Lz4)]
    public async Task A_retained_record_keeps_its_bytes_or_throws_an_error_that_suggests_a_fix(Compression compression)
    {
        string topic = await broker.TopicAsync(1);
        await using (Producer producer = broker.Client.CreateProducer(new() { Compression = compression, BatchBytes = 16 * 1024 }))
        {
            for (int i = 0; i < Count; i++)
            {
                await producer.EnqueueAsync(topic, new ProducerRecord(BitConverter.GetBytes(i)));
            }
        }

        var small = new ReadOptions { PartitionMaxBytes = 32 * 1024, PrefetchBytes = 64 * 1024 };
        IAsyncEnumerable<ConsumedRecord> Read(ReadOptions options) =>
            broker.Client.ReadAsync(topic, Position.Start, Position.End, options: options);
        await using var parallel = broker.Client.CreateConsumer(
            new ConsumerOptions { GroupId = topic, Topics = [topic], CommitMode = CommitMode.WhenDone, Read = small });

        ConsumedRecord first = await Read(small).FirstAsync();
        var unshared = await Read(small with { ReuseBuffers = false }).ToListAsync();
        var consumed = await parallel.ConsumeAsync().Take(Count).ToListAsync();
        var reused = await Read(small).ToListAsync();

        Assert.Equal(0, NumberOf(first));
        Assert.Equal(Enumerable.Range(0, Count), unshared.Select(NumberOf));
        Assert.Equal(Enumerable.Range(0, Count), consumed.Select(NumberOf));
        Assert.Equal(Count - 1, reused[^1].Offset);
        Assert.Contains("Copy()", Assert.Throws<InvalidOperationException>(() => NumberOf(reused[^1])).Message);
        Assert.Throws<InvalidOperationException>(() => reused[0].Copy());
    }

    private static int NumberOf(ConsumedRecord record) => BitConverter.ToInt32(record.Value!.Value.Span);
}
