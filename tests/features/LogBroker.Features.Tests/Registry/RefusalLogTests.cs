using System.Buffers;
using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging;

namespace LogBroker.Features.Tests.Registry;

/// <summary>Regression: the broker logged the beginning of a record that a schema refused.</summary>
public sealed class RefusalLogTests
{
    [Theory]
    [InlineData("""["secret"]""")]
    [InlineData("""{"secret":1}""")]
    public async Task The_client_gets_the_content_of_a_refusal_and_the_log_does_not(string value)
    {
        using var log = new LogLines();
        await using var broker = await ServerTests.StartAsync(new LogBrokerTestServerOptions { ServesKafka = true, LoggerFactory = log });
        await using LogBrokerClient client = broker.CreateClient();
        await ServerTests.CreateAsync(client, "t", ("schema.content.validation", "true"));
        await client.Schemas.RegisterAsync("t-value", new(SchemaFormat.Json, """{"type":"object","additionalProperties":false}"""));

        var records = new KafkaRecords(new ReadOnlySequence<byte>(TestBatches.Keyed([("k", value)])));
        var data = new ProduceRequest.PartitionProduceData { Index = 0, Records = records };
        var produce = new ProduceRequest { Acks = -1, TimeoutMs = 30_000, TopicData = [new() { Name = "t", PartitionData = [data] }] };
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(broker.KafkaServers);
        Assert.Contains("secret", (await kafka.RequestAsync<ProduceResponse>(produce, 9)).Responses[0].PartitionResponses[0].ErrorMessage);

        await Wait.UntilAsync(() => log.Lines.Any(line => line.Contains("not fit version 1 of subject t-value", StringComparison.Ordinal)));
        Assert.DoesNotContain(log.Lines, line => line.Contains("secret", StringComparison.Ordinal));
    }

    private sealed class LogLines : ILoggerFactory, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? exception, Func<TState, Exception?, string> format) =>
            Lines.Enqueue(format(state, exception));

        public void Dispose()
        {
        }
    }
}
