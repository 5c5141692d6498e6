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
    public async Task A_kept_value_has_its_own_bytes_and_with_reused_buffers_a_kept_record_throws(Compression compression)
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
        ReadOptions reusing = small with { ReuseBuffers = true };
        await using var member = broker.Client.CreateConsumer(new ConsumerOptions { GroupId = topic, Topics = [topic], Read = small });
        await using var parallel = broker.Client.CreateConsumer(
            new ConsumerOptions { GroupId = topic + "-parallel", Topics = [topic], CommitMode = CommitMode.WhenDone, Read = reusing });

        IAsyncEnumerable<ConsumedRecord> ofEvents = broker.Client.ReadEventsAsync([topic], Position.Start, Position.End, options: small)
            .Where(e => e.Kind == ReadEventKind.Record).Select(e => e.Record);
        foreach (var records in new[] { Read(small), ofEvents, member.ConsumeAsync(), parallel.ConsumeAsync() })
        {
            List<ReadOnlyMemory<byte>> values = await records.Take(Count).Select(record => record.Value!.Value).ToListAsync();
            Assert.Equal(Enumerable.Range(0, Count), values.Select(value => BitConverter.ToInt32(value.Span)));
        }

        ConsumedRecord first = await Read(reusing).FirstAsync();
        var reused = await Read(reusing).ToListAsync();

        Assert.Equal(0, NumberOf(first));
        Assert.Equal(Count - 1, reused[^1].Offset);
        Assert.Contains("Copy()", Assert.Throws<InvalidOperationException>(() => NumberOf(reused[^1])).Message);
        Assert.Throws<InvalidOperationException>(() => reused[0].Copy());
    }

    private static int NumberOf(ConsumedRecord record) => BitConverter.ToInt32(record.Value!.Value.Span);
}
