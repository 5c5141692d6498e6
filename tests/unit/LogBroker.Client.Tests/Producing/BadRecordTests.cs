using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>
/// Records that a topic refuses, combined with other faults. The broker's own behaviour is tested with the in-process broker.
/// </summary>
[Guarantee("An error means not written")]
public sealed class BadRecordTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    private static readonly DateTimeOffset Late = DateTimeOffset.UtcNow.AddHours(2);

    [Fact]
    public async Task OnlyTheBadRecordsFailEvenWhenStreamsBreak()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.RecordCheck = Check;
        broker.OnBatch = (n, _) => n % 7 == 3 ? BatchAction.Disconnect : BatchAction.Serve;
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer(Clients.SmallBatches);
        int[] bad = [.. Enumerable.Range(0, 20).Select(i => i * 50)];
        await CheckAsync(broker, producer, 1000, bad);
    }

    [Fact]
    public async Task BatchesAreSplitAfterTheLimitWasLowered()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer(new ProducerOptions { Linger = TimeSpan.FromMilliseconds(50) });
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0));
        broker.Partition("t").MessageBytesMax = 2000;
        Task<ProduceReceipt>[] calls = [.. Enumerable.Range(1, 500).Select(i =>
            producer.ProduceAsync("t", ProducerFaultTests.Record(i, 0)).AsTask())];
        await Task.WhenAll(calls).WaitAsync(WaitLimit);
        Assert.Equal(Enumerable.Range(0, 501).Select(ProducerFaultTests.Text), broker.Partition("t").Values());
        Assert.Equal(Enumerable.Range(1, 500).Select(i => (long)i), calls.Select(c => c.Result.Offset));
    }

    private static async Task CheckAsync(FakeBroker broker, Producer producer, int records, int[] bad)
    {
        var reported = new List<(int Number, ErrorCode? Error)>();
        for (int i = 0; i < records; i++)
        {
            ProducerRecord record = ProducerFaultTests.Record(i, 0) with { Key = "k"u8.ToArray() };
            if (bad.Contains(i))
            {
                record = record with { Timestamp = Late };
            }

            await producer.EnqueueAsync("t", record, (state, in _, error) => reported.Add(((int)state!, error?.Reason)), i);
        }

        await producer.FlushAsync().WaitAsync(WaitLimit);
        Assert.Equal(
            Enumerable.Range(0, records).Select(i => (i, bad.Contains(i) ? ErrorCode.InvalidTimestamp : default(ErrorCode?))), reported);
        Assert.Equal(Enumerable.Range(0, records).Except(bad).Select(ProducerFaultTests.Text), broker.Partition("t").Values());
        Assert.Equal(0, producer.BufferedBytes);
    }

    private static BrokerError? Check(Protocol.V1.ProduceBatch batch)
    {
        long latest = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        var rules = new BatchRules(Limits.BatchBytesMax, TimestampType.CreateTime, 0, latest);
        return BatchValidator.Check(batch.Records.Span, rules, out _);
    }
}
