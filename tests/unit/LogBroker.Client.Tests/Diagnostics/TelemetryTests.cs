using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace LogBroker.Client.Tests;

public sealed class TelemetryTests
{
    [Fact]
    public async Task SpansAndMetricsNameTheServerAndAFetchHasOneSpan()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("observed", 1));
        var places = new ConcurrentDictionary<string, string>();
        using var telemetry = new ClientTelemetry(OnMeasurement);
        await using LogBrokerClient client = Clients.Of(broker);
        await using (Producer producer = client.CreateProducer())
        {
            for (int i = 0; i < 5; i++)
            {
                await producer.ProduceAsync("observed", ProducerFaultTests.Record(i, 0));
            }
        }

        Assert.Equal(5, await client.ReadAsync("observed", Position.Start, Position.End).CountAsync());
        Assert.Equal(broker.Address, places["messaging.client.sent.messages"]);
        Assert.Equal(broker.Address, places["messaging.client.consumed.messages"]);
        Assert.Equal(broker.Address, places["messaging.client.operation.duration/send"]);
        Assert.Equal(broker.Address, places["messaging.client.operation.duration/fetch"]);

        Activity[] received = [.. telemetry.Spans.Where(s => s.DisplayName == "receive observed")];
        Assert.NotEmpty(received);
        Assert.Equal(5L, received.Sum(s => (long)s.GetTagItem("messaging.batch.message_count")!));
        Assert.All(received, s => Assert.Equal(ActivityKind.Client, s.Kind));
        Assert.All(received, s => Assert.Equal("receive", s.GetTagItem("messaging.operation.type")));
        Assert.All(received, s => Assert.True((long)s.GetTagItem("messaging.batch.message_count")! > 0));
        Assert.All(
            telemetry.Spans.Where(s => s.DisplayName is "receive observed" or "send observed"),
            s => Assert.Equal(broker.Address, $"{s.GetTagItem("server.address")}:{s.GetTagItem("server.port")}"));

        void OnMeasurement(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var found = new Dictionary<string, object?>(tags.ToArray());
            if (found.GetValueOrDefault("messaging.destination.name") is "observed")
            {
                string place = $"{found["server.address"]}:{found["server.port"]}";
                places[instrument.Name] = place;
                places[$"{instrument.Name}/{found["messaging.operation.name"]}"] = place;
            }
        }
    }

    [Theory]
    [InlineData("broker-1:7070", "broker-1", 7070)]
    [InlineData("[::1]:9", "::1", 9)]
    [InlineData("broker", "broker", null)]
    public void AServerIsAHostAndAPort(string server, string address, int? port)
    {
        Assert.Equal(new ServerAddress(address, port), ServerAddress.Of(server));
        Assert.Same(ServerAddress.Of(server), ServerAddress.Of(server));
    }
}
