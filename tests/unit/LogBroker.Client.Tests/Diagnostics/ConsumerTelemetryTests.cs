using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Client.Tests;

/// <summary>A consumer's metrics and spans carry the name of its group.</summary>
public sealed class ConsumerTelemetryTests
{
    /// <summary>
    /// Regression: a listener's exception reached the caller, left assigned partitions unread, and silently ended the commit loop.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ListenersAndLogsThatThrowDisturbNothing(bool isLog)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("heckled", 1));
        int thrown = 0;
        using var telemetry = new ClientTelemetry(
            (_, _, tags) => Heckle(!isLog && tags.ToArray().Any(static t => t.Value is "heckled" or "hecklers")),
            span => Heckle(!isLog && span.DisplayName is "commit hecklers" or "receive heckled" or "send heckled"));
        using var logs = new ThrowingLogs();
        await using var client = new LogBrokerClient(new LogBrokerClientOptions
        {
            Servers = broker.Address,
            LoggerFactory = isLog ? logs : NullLoggerFactory.Instance,
        });
        await ConsumerRun.ProduceAsync(client, 0, 5, topic: "heckled");
        await using (var run = new ConsumerRun(
            client, ConsumerRun.Options("hecklers", "heckled") with { CommitInterval = TimeSpan.FromMilliseconds(10) }))
        {
            await run.HasSeenAsync(5);
            await Wait.UntilAsync(() => broker.Groups.CommittedOf("hecklers", "heckled") == 5);
            await ConsumerRun.ProduceAsync(client, 5, 5, topic: "heckled");
            await run.HasSeenAsync(10);
            await Wait.UntilAsync(() => broker.Groups.CommittedOf("hecklers", "heckled") == 10);
        }

        Assert.Equal(10, await client.ReadAsync("heckled", Position.Start, Position.End).CountAsync());
        Assert.True((isLog ? logs.Thrown : Volatile.Read(ref thrown)) > 5);

        void Heckle(bool isMeant)
        {
            if (isMeant)
            {
                Interlocked.Increment(ref thrown);
                throw new InvalidOperationException("a listener is foreign code");
            }
        }
    }

    [Fact]
    public async Task MetricsAndSpansNameTheGroup()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("watched", 1));
        var seen = new ConcurrentDictionary<string, double>();
        using var telemetry = new ClientTelemetry(OnMeasurement);
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 5, topic: "watched");
        await using (var run = new ConsumerRun(client, ConsumerRun.Options("watchers", "watched")))
        {
            await run.HasSeenAsync(5);
        }

        Assert.Equal(5, seen["messaging.client.consumed.messages/receive"]);
        Assert.True(seen["messaging.client.operation.duration/commit"] > 0);
        Assert.True(seen["logbroker.client.group.rebalances/rebalance"] >= 1);
        Activity commit = Assert.Single(telemetry.Spans, static s => s.DisplayName == "commit watchers");
        Assert.Equal("settle", commit.GetTagItem("messaging.operation.type"));
        Assert.Equal("watchers", commit.GetTagItem("messaging.consumer.group.name"));
        Assert.Equal(ActivityKind.Client, commit.Kind);

        void OnMeasurement(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var found = new Dictionary<string, object?>(tags.ToArray());
            if (found.GetValueOrDefault("messaging.consumer.group.name") is "watchers")
            {
                seen.AddOrUpdate($"{instrument.Name}/{found["messaging.operation.name"]}", value, (_, sum) => sum + value);
            }
        }
    }

    private sealed class ThrowingLogs : ILoggerFactory, ILogger
    {
        private int _thrown;

        public int Thrown => Volatile.Read(ref _thrown);

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            Interlocked.Increment(ref _thrown);
            throw new InvalidOperationException("a log is foreign code");
        }
    }
}
