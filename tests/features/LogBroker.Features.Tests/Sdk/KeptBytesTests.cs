using System.Collections.Concurrent;
using System.Text;
using LogBroker.Client;
using LogBroker.Features.Tests.Handling;

namespace LogBroker.Features.Tests.Sdk;

/// <summary>A deserializer may keep the memory that it gets, as <c>JsonDocument.Parse</c> does.</summary>
public sealed class KeptBytesTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private const int Records = 200;

    [Theory]
    [InlineData("reader")]
    [InlineData("batches")]
    [InlineData("queue")]
    public async Task Typed_records_keep_their_own_bytes(string source)
    {
        string topic = await broker.TopicAsync(1);
        await using (var producer = broker.Client.CreateProducer<string, string>(topic, options: new() { Compression = Compression.Gzip }))
        {
            for (int i = 0; i < Records; i++)
            {
                await producer.EnqueueAsync($"{i:000}", $"{i:000}");
                await (i % 20 == 0 ? producer.FlushAsync() : Task.CompletedTask);
            }
        }

        IReadOnlyCollection<Record<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> records = await ReadAsync(source, topic);
        Assert.Equal(Records, records.Count);
        Assert.All(records, record => Assert.Equal($"{record.Offset:000}", Encoding.UTF8.GetString(record.Key.Span)));
        Assert.All(records, record => Assert.Equal($"{record.Offset:000}", Encoding.UTF8.GetString(record.Value.Span)));
    }

    private async Task<IReadOnlyCollection<Record<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>>> ReadAsync(string source, string topic)
    {
        var keeping = new KeepingDeserializer();
        if (source == "reader")
        {
            return await broker.Client.ReadAsync(topic, Position.Start, Position.End, keeping, keeping).ToListAsync();
        }

        if (source == "batches")
        {
            await using var consumer = broker.Client.CreateConsumer(new() { GroupId = topic, Topics = [topic] }, keeping, keeping);
            return await consumer.ConsumeBatchesAsync(Records, TimeSpan.FromMinutes(1)).FirstAsync();
        }

        var jobs = new ConcurrentQueue<Record<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>>();
        using var stop = new CancellationTokenSource();
        Task worker = broker.Client.HandleQueueAsync<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(
            topic, topic, (job, _) => Task.Run(() => jobs.Enqueue(job)), null, keeping, keeping, stop.Token);
        await Wait.UntilAsync(() => jobs.Count == Records);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => worker);
        return jobs;
    }

    private sealed class KeepingDeserializer : IRecordDeserializer<ReadOnlyMemory<byte>>
    {
        public ValueTask<ReadOnlyMemory<byte>> DeserializeAsync(
            ReadOnlyMemory<byte>? bytes, DeserializerContext context, CancellationToken cancellationToken) => new(bytes!.Value);
    }
}
