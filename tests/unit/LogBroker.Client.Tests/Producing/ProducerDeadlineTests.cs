namespace LogBroker.Client.Tests;

/// <summary>
/// The delivery timeout starts when a record is passed to the producer. It used to start once metadata arrived, which could take a full
/// request timeout with a server that hangs.
/// </summary>
public sealed class ProducerDeadlineTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task RecordsWaitingForMetadataTimeOutAndAreNotWritten()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = ClientOf(broker, TimeProvider.System);
        await using Producer producer = client.CreateProducer(new ProducerOptions { DeliveryTimeout = TimeSpan.FromSeconds(1) });
        broker.Pause();
        try
        {
            Task[] waiting =
            [
                producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0)).AsTask(),
                producer.EnqueueAsync("t", ProducerFaultTests.Record(1, 0)).AsTask(),
            ];
            foreach (Task one in waiting)
            {
                ServerUnreachableException e = await Assert.ThrowsAsync<ServerUnreachableException>(() => one.WaitAsync(WaitLimit));
                Assert.Equal("not sent to t within 1 s: no server has returned its metadata", e.Message);
                Assert.Equal(("t", 0), (e.Topic, e.Partition));
            }
        }
        finally
        {
            broker.Resume(); // or disposing would hang
        }

        await using Producer later = client.CreateProducer();
        await later.ProduceAsync("t", ProducerFaultTests.Record(2, 0)).AsTask().WaitAsync(WaitLimit);
        Assert.Equal([ProducerFaultTests.Text(2)], broker.Partition("t").Values());
    }

    [Fact]
    public async Task WaitingForMetadataCountsTowardTheDeliveryTimeout()
    {
        var clock = new SkippingClock();
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.OnBatch = static (_, _) => BatchAction.WriteWithoutAck;
        await using LogBrokerClient client = ClientOf(broker, clock);
        await using Producer producer = client.CreateProducer(new ProducerOptions { DeliveryTimeout = TimeSpan.FromMinutes(5) });
        broker.Pause();
        Task record = producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0)).AsTask();
        clock.Skip(TimeSpan.FromMinutes(3));
        broker.Resume();
        await Wait.UntilAsync(() => broker.BatchesSeen > 0);
        clock.Skip(TimeSpan.FromMinutes(3));
        try
        {
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => record.WaitAsync(WaitLimit));
        }
        finally
        {
            clock.Skip(TimeSpan.FromMinutes(5)); // or disposing would hang
        }
    }

    /// <summary>Creates a client whose request timeout is longer than every wait in these tests.</summary>
    private static LogBrokerClient ClientOf(FakeBroker broker, TimeProvider clock) => new(new LogBrokerClientOptions
    {
        Servers = broker.Address,
        RequestTimeout = TimeSpan.FromHours(1),
        TimeProvider = clock,
    });

    /// <summary>A real clock that can jump forward. Jumps do not affect timers.</summary>
    private sealed class SkippingClock : TimeProvider
    {
        private long _skipped;

        public void Skip(TimeSpan time) => Interlocked.Add(ref _skipped, (long)(time.TotalSeconds * TimestampFrequency));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);
    }
}
