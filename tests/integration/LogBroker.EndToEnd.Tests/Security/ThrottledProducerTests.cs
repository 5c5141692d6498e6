using LogBroker.Client;
using LogBroker.EndToEnd.Tests.Cli;
using LogBroker.Protocol;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The delivery timeout under a quota. The test moves the producer's clock.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class ThrottledProducerTests(CliBroker broker)
{
    /// <summary>An import failed with expired records while the broker acknowledged all the time.</summary>
    [Fact]
    public async Task Records_in_flight_in_the_buffer_and_waiting_for_memory_outlast_the_timeout()
    {
        string topic = await broker.NewTopic();
        var clock = new FakeTimeProvider();
        using var log = new ThrottleLog();
        var options = new LogBrokerClientOptions { Servers = broker.Server.GrpcAddress, ClientId = topic };
        await using var client = new LogBrokerClient(options with { TimeProvider = clock, LoggerFactory = log });
        await client.Access.SetQuotaAsync(new(ClientId: topic), QuotaKeys.ProducerByteRate, 1);
        await using Producer producer = client.CreateProducer(
            new() { Acks = Acks.Leader, DeliveryTimeout = TimeSpan.FromSeconds(10), BatchBytes = 1024, BufferBytes = 64 * 1024 });
        var record = new ProducerRecord(new byte[4000]);
        await producer.ProduceAsync(topic, record);
        Task<ProduceReceipt>[] receipts = [.. Enumerable.Range(0, 40).Select(_ => producer.ProduceAsync(topic, record).AsTask())];

        // The broker has announced a wait of one second.
        await log.Throttled.Task.WaitAsync(TestClient.CallTime);
        clock.Advance(TimeSpan.FromSeconds(10.001));
        await client.Access.DeleteQuotaAsync(new(ClientId: topic), QuotaKeys.ProducerByteRate);
        Assert.Equal(Enumerable.Range(1, 40), (await Task.WhenAll(receipts).WaitAsync(TestClient.CallTime)).Select(r => (int)r.Offset));
    }

    private sealed class ThrottleLog : ILoggerFactory, ILogger
    {
        public TaskCompletionSource Throttled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => Throttled.TrySetCanceled();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (eventId.Name == "ProducerThrottled")
            {
                Throttled.TrySetResult();
            }
        }
    }
}
