using System.Buffers;
using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Features.Tests.Handling;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Sdk;

/// <summary>Serializers that wait, and whose registry is unavailable.</summary>
public sealed class RecordSerdeTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    /// <summary>Confluent.Kafka refuses to buffer records with such a serializer (confluentinc/confluent-kafka-dotnet#2481).</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_keep_the_order_of_their_calls_and_a_flush_or_disposal_waits_for_them(bool disposes)
    {
        string topic = await broker.TopicAsync(1);
        var registry = new TaskCompletionSource();
        await using Producer producer = broker.Client.CreateProducer();
        var waiting = producer.For(topic, Serde.Null, new WaitingSerde(v => v == "1" ? registry.Task : RunningHandler.FailIf(v == "bad")));
        using var cancel = new CancellationTokenSource();

        Task first = waiting.EnqueueAsync(default, "1").AsTask();
        await Assert.ThrowsAsync<InvalidDataException>(async () => await waiting.ProduceAsync(default, "bad"));
        Task cancelled = waiting.EnqueueAsync(default, "cancelled", cancel.Token).AsTask();
        Task second = waiting.ProduceAsync(default, "2").AsTask();
        Task third = producer.For<Nothing, string>(topic).EnqueueAsync(default, "3").AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await producer.For<Nothing, string>(await broker.TopicAsync(1)).ProduceAsync(default, "other topics continue");
        Task flushed = disposes ? producer.DisposeAsync().AsTask() : producer.FlushAsync();
        Assert.False(flushed.IsCompleted);

        registry.SetResult();
        await flushed;
        await Task.WhenAll(first, second, third);
        Assert.Equal(["1", "2", "3"], await ValuesAsync(topic, Serde.String!));
    }

    [Fact]
    public async Task Producers_readers_consumers_and_tables_wait_for_the_registry()
    {
        await broker.Client.Topics.CreateAsync("table", t => t.Config["cleanup.policy"] = "compact");
        await using var table = broker.Client.OpenTable("table", Unavailable(1), Unavailable(2), new() { Linearizable = true });
        await Task.WhenAll(table.PutAsync("a", "1").AsTask(), table.DeleteAsync("a").AsTask(), table.PutAsync("a", "2").AsTask());
        Assert.Equal("2", (await table.GetAsync("a")).Value);
        Assert.Equal("a", (await broker.Producer.OpenTable("table", Unavailable(1), Unavailable(1)).ScanAsync().SingleAsync()).Key);
        Assert.Equal(["1", null!, "2"], await ValuesAsync("table", Unavailable(2)));

        await using var consumer = broker.Client.CreateConsumer(new() { GroupId = "g", Topics = ["table"] }, Serde.Null, Unavailable(2));
        Assert.Equal(3, (await consumer.ConsumeBatchesAsync(3, TimeSpan.FromMinutes(1)).FirstAsync()).Count);
    }

    [Fact]
    public async Task A_hanging_serializer_fails_its_record_and_disposal_ends_a_consumers_retries()
    {
        string topic = await broker.TopicAsync(1, "a");
        var hanging = new WaitingSerde(_ => RunningHandler.Hang(default));
        var options = new ProducerOptions { DeliveryTimeout = TimeSpan.FromMilliseconds(200) };
        await using var producer = broker.Client.CreateProducer(topic, Serde.Null, hanging, options);
        var error = await Assert.ThrowsAsync<LogBrokerException>(async () => await producer.ProduceAsync(default, "b"));
        Assert.Contains("DeliveryTimeout", error.Message);
        await producer.FlushAsync();

        var consumer = broker.Client.CreateConsumer(new() { GroupId = topic, Topics = [topic] }, Serde.Null, Unavailable(int.MaxValue));
        Task polling = consumer.ConsumeAsync().FirstAsync().AsTask();
        await Wait.UntilAsync(() => consumer.Assignment is [{ Position: 1 }]);
        await consumer.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => polling);
        Assert.Equal(0, await broker.CommittedAsync(topic));
    }

    [Fact]
    public async Task A_reader_gives_up_after_its_timeout()
    {
        string topic = await broker.TopicAsync(1, "a");
        var options = new ReadOptions { UnreachableTimeout = TimeSpan.Zero };
        var error = await Assert.ThrowsAsync<LogBrokerException>(() => ValuesAsync(topic, Unavailable(int.MaxValue), options));
        Assert.Equal(ErrorCode.Timeout, error.Reason);
        Assert.Contains("UnreachableTimeout", error.Message);
    }

    [Theory]
    [InlineData("group")]
    [InlineData("batches")]
    [InlineData("queue")]
    public async Task A_registry_outage_does_not_count_as_a_handler_attempt(string kind)
    {
        string topic = await broker.TopicAsync(1, "a1", "a2");
        var handled = new ConcurrentQueue<string>();
        Task HandleAsync(Record<Nothing, string> record, CancellationToken _)
        {
            handled.Enqueue($"{record.Value}/{record.Attempt}");
            return Task.CompletedTask;
        }

        var group = new ConsumerOptions { GroupId = topic, Topics = [topic] };
        var options = RunningHandler.Quick with { Attempts = 1 };
        using var stop = new CancellationTokenSource();
        Task running = kind switch
        {
            "group" => broker.Client.HandleAsync(group, HandleAsync, options, Serde.Null, Unavailable(8), stop.Token),
            "queue" => broker.Client.HandleQueueAsync(topic, topic, HandleAsync, options, Serde.Null, Unavailable(8), stop.Token),
            _ => broker.Client.HandleBatchesAsync(
                group, (all, c) => Task.WhenAll(all.Select(r => HandleAsync(r, c))), options, Serde.Null, Unavailable(8), stop.Token),
        };
        await Wait.UntilAsync(() => handled.Count == 2);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal(["a1/1", "a2/1"], handled);
    }

    private static WaitingSerde Unavailable(int calls) =>
        new(_ => Interlocked.Decrement(ref calls) >= 0 ? throw new SerializerUnavailableException("no registry") : Task.CompletedTask);

    private async Task<List<string>> ValuesAsync(string topic, IDeserializer<string> values, ReadOptions? options = null) =>
        await broker.Client.ReadAsync(topic, Position.Start, Position.End, Serde.Null, values, options: options)
            .Select(r => r.Value).ToListAsync();

    private sealed class WaitingSerde(Func<string, Task> wait) : IRecordSerde<string>
    {
        public async ValueTask<bool> SerializeAsync(
            string value, IBufferWriter<byte> output, SerializerContext context, CancellationToken cancellationToken)
        {
            bool hasValue = Serde.String.Serialize(value, output); // before the failure, so that a retry must drop these bytes
            await wait(value);
            return hasValue;
        }

        public async ValueTask<string> DeserializeAsync(
            ReadOnlyMemory<byte>? bytes, DeserializerContext context, CancellationToken cancellationToken)
        {
            await wait(context.Topic);
            return Serde.String.Deserialize(bytes.GetValueOrDefault().Span, bytes is null)!;
        }
    }
}
