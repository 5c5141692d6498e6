using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>An error while a batch is being collected neither blocks nor loses the records before it.</summary>
public sealed class ConsumerBatchTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Long = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Regression: the whole batch failed every time. Seeking past the offset in the error message then committed five records that were
    /// never delivered.
    /// </summary>
    [Fact]
    public async Task RecordsBeforeABadRecordAreDeliveredFirst()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 10);
        await using Consumer<Nothing, string> consumer = client.CreateConsumer<Nothing, string>(
            ConsumerRun.Options(), valueDeserializer: new Refuses("5", int.MaxValue));
        await using IAsyncEnumerator<IReadOnlyList<Record<Nothing, string>>> batches =
            consumer.ConsumeBatchesAsync(10, Long).GetAsyncEnumerator();
        Assert.Equal(["0", "1", "2", "3", "4"], await NextAsync(batches));
        for (int i = 0; i < 2; i++)
        {
            LogBrokerException bad = await Assert.ThrowsAsync<LogBrokerException>(() => NextAsync(batches));
            Assert.Contains("offset 5 of t/0 cannot be deserialized", bad.Message);
            Assert.Equal(("t", 0, 5L), (bad.Topic, bad.Partition, bad.Offset));
            await consumer.CommitAsync();
            Assert.Equal(5, broker.Groups.CommittedOf("g", "t"));
        }

        await consumer.SeekAsync(new TopicPartition("t", 0), Position.At(6));
        Task<List<string>> rest = NextAsync(batches);
        await ConsumerRun.ProduceAsync(client, 10, 6);
        Assert.Equal(Enumerable.Range(6, 10).Select(static i => $"{i}"), await rest);
    }

    /// <summary>
    /// Regression: MoveNextAsync threw in the middle of a batch, and the next call marked the undelivered records as processed.
    /// </summary>
    [Fact]
    public async Task ARecordThatFailsOnceIsTheFirstOfTheNextBatch()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await using Consumer<Nothing, string> consumer = client.CreateConsumer<Nothing, string>(
            ConsumerRun.Options() with { CommitMode = CommitMode.Manual }, valueDeserializer: new Refuses("3", 1));
        await using (IAsyncEnumerator<IReadOnlyList<Record<Nothing, string>>> batches =
            consumer.ConsumeBatchesAsync(5, Long).GetAsyncEnumerator())
        {
            Assert.Equal(["0", "1", "2"], await NextAsync(batches));
            await consumer.CommitAsync();
            Assert.Equal(3, broker.Groups.CommittedOf("g", "t"));
            Task<List<string>> next = NextAsync(batches);
            await ConsumerRun.ProduceAsync(client, 5, 3);
            Assert.Equal(["3", "4", "5", "6", "7"], await next);
        }

        // The loop exited before that batch was marked as processed.
        await consumer.CommitAsync();
        Assert.Equal(3, broker.Groups.CommittedOf("g", "t"));
        Assert.Equal(["3"], await ConsumerRun.TakeAsync(consumer.Untyped, 1));
    }

    /// <summary>
    /// While other partitions have records, batches could end before the bad record forever, and it would never be reported.
    /// </summary>
    [Fact]
    public async Task ABadRecordIsReportedAlthoughOtherPartitionsHaveRecords()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 3, partition: 1);
        await using Consumer<Nothing, string> consumer = client.CreateConsumer<Nothing, string>(
            ConsumerRun.Options(), valueDeserializer: new Refuses("bad", int.MaxValue));
        await using IAsyncEnumerator<IReadOnlyList<Record<Nothing, string>>> batches =
            consumer.ConsumeBatchesAsync(100, Long).GetAsyncEnumerator();
        Task<List<string>> first = NextAsync(batches);
        await Wait.UntilAsync(() => consumer.Assignment.Any(static a => a.Position == 3));
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", new ProducerRecord("bad"u8.ToArray()) { Partition = 0 });
        Assert.Equal(["0", "1", "2"], await first);
        await ConsumerRun.ProduceAsync(client, 3, 3, partition: 1);
        LogBrokerException bad = await Assert.ThrowsAsync<LogBrokerException>(() => NextAsync(batches));
        Assert.Contains("offset 0 of t/0", bad.Message);
    }

    [Fact]
    public async Task RecordsBeforeADamagedBatchAreDeliveredFirst()
    {
        await using FakeBroker broker = await DamagedAsync();
        await using LogBrokerClient client = Clients.Of(broker);
        await using Consumer<Nothing, string> consumer = client.CreateConsumer<Nothing, string>("g", "t");
        await using IAsyncEnumerator<IReadOnlyList<Record<Nothing, string>>> batches =
            consumer.ConsumeBatchesAsync(10, Long).GetAsyncEnumerator();
        Assert.Equal(["0", "1", "2", "3", "4"], await NextAsync(batches));
        for (int i = 0; i < 2; i++)
        {
            LogBrokerException bad = await Assert.ThrowsAsync<LogBrokerException>(() => NextAsync(batches));
            Assert.Equal(ErrorCode.CorruptBatch, bad.Reason);
            Assert.Contains("at or after offset 5", bad.Message);
        }

        await consumer.CommitAsync();
        Assert.Equal(5, broker.Groups.CommittedOf("g", "t"));
    }

    [Fact]
    public async Task AFetchErrorEndsTheBatchAndFailsTheNextPoll()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 3);
        await using Consumer<Nothing, string> consumer = client.CreateConsumer<Nothing, string>("g", "t");
        await using IAsyncEnumerator<IReadOnlyList<Record<Nothing, string>>> batches =
            consumer.ConsumeBatchesAsync(10, Long).GetAsyncEnumerator();
        Task<List<string>> first = NextAsync(batches);
        await Wait.UntilAsync(() => consumer.Assignment.Any(static a => a.Position == 3));
        broker.FetchFault = static p => p.Partition == 1 ? ErrorCode.InvalidArgument : ErrorCode.None;
        await ConsumerRun.ProduceAsync(client, 0, 1, partition: 1);
        Assert.Equal(["0", "1", "2"], await first);
        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => NextAsync(batches));
        Assert.Equal((ErrorCode.InvalidArgument, 1), (refused.Reason, refused.Partition));
    }

    /// <summary>
    /// Regression: such an error, for example from a callback, was thrown at once, and the collected records were fetched again.
    /// </summary>
    [Fact]
    public async Task AMembershipErrorIsThrownOnlyAfterTheCurrentBatchIsDelivered()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 3);
        await using Consumer<Nothing, string> consumer = client.CreateConsumer<Nothing, string>("g", "t");
        await using IAsyncEnumerator<IReadOnlyList<Record<Nothing, string>>> batches =
            consumer.ConsumeBatchesAsync(10, Long).GetAsyncEnumerator();
        Task<List<string>> first = NextAsync(batches);
        await Wait.UntilAsync(() => consumer.Assignment.Any(static a => a.Position == 3));
        consumer.Untyped.Core.Fail(new FormatException("a callback"));
        Assert.Equal(["0", "1", "2"], await first);
        await Assert.ThrowsAsync<FormatException>(() => NextAsync(batches));
    }

    [Fact]
    public async Task ABatchCancelledBeforeItIsCompleteIsRedelivered()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 3);
        await using Consumer<Nothing, string> consumer = client.CreateConsumer<Nothing, string>("g", "t");
        using var stop = new CancellationTokenSource();
        await using (IAsyncEnumerator<IReadOnlyList<Record<Nothing, string>>> batches =
            consumer.ConsumeBatchesAsync(10, Long, stop.Token).GetAsyncEnumerator())
        {
            Task<List<string>> first = NextAsync(batches);
            await Wait.UntilAsync(() => consumer.Assignment.Any(static a => a.Position == 3));
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        }

        await consumer.CommitAsync();
        Assert.Equal(0, broker.Groups.CommittedOf("g", "t"));
        Assert.Equal(["0", "1", "2"], await ConsumerRun.TakeAsync(consumer.Untyped, 3));
    }

    [Fact]
    public async Task TheCommandLinePrintsTheRecordsBeforeADamagedBatch()
    {
        await using FakeBroker broker = await DamagedAsync();
        CliCall run = await CliCall.RunAsync(broker, ["consume", "t", "-g", "g"]).WaitAsync(WaitLimit);
        Assert.NotEqual(0, run.ExitCode);
        Assert.Equal("0\n1\n2\n3\n4\n", run.Output);
        Assert.Contains("at or after offset 5", run.Error);
        Assert.Equal(5, broker.Groups.CommittedOf("g", "t"));
    }

    [Fact]
    public async Task AnUnreadableBatchNamesTheOffsetAtWhichToContinue()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 1);
        broker.Partition("t").MakeUnreadable();
        await ConsumerRun.ProduceAsync(client, 1, 2);

        await using Consumer consumer = client.CreateConsumer(ConsumerRun.Options());
        var error = await Assert.ThrowsAsync<LogBrokerException>(() => ConsumerRun.TakeAsync(consumer, 1));
        Assert.Equal("1", error.Details["nextOffset"]);
        Assert.Contains("continue at offset 1", error.Message);
        await consumer.SeekAsync(new("t", 0), Position.At(1));
        Assert.Equal(["1", "2"], await ConsumerRun.TakeAsync(consumer, 2));
    }

    /// <summary>Five good records, and one in a batch that cannot be read.</summary>
    private static async Task<FakeBroker> DamagedAsync()
    {
        FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 5);
        await ConsumerRun.ProduceAsync(client, 5, 1);
        broker.Partition("t").Damage();
        return broker;
    }

    private static async Task<List<string>> NextAsync(IAsyncEnumerator<IReadOnlyList<Record<Nothing, string>>> batches)
    {
        Assert.True(await batches.MoveNextAsync().AsTask().WaitAsync(WaitLimit));
        return [.. batches.Current.Select(static r => r.Value)];
    }

    /// <summary>Fails to deserialize one value a given number of times.</summary>
    private sealed class Refuses(string value, int times) : IDeserializer<string>
    {
        private int _refused;

        public string Deserialize(ReadOnlySpan<byte> bytes, bool isNull)
        {
            string text = Encoding.UTF8.GetString(bytes);
            return text != value || _refused++ >= times ? text : throw new FormatException("no such order");
        }
    }
}
