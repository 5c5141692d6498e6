using System.Text;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Server.Metrics;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The metrics of the Kafka listener.</summary>
public sealed class KafkaMetricsTests
{
    [Fact]
    public async Task Requests_errors_bytes_and_connections_are_counted()
    {
        using var collector = new MetricsCollector();
        var handler = new TestHandler((_, _) =>
            Task.FromResult<IKafkaMessage?>(new HeartbeatResponse { ErrorCode = (short)KafkaError.UnstableOffsetCommit }));
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using (KafkaConnection client = await server.ConnectAsync())
        {
            var name = new ApiVersionsRequest { ClientSoftwareName = "metrics-test", ClientSoftwareVersion = "1" };
            await client.RequestAsync<ApiVersionsResponse>(name, version: 3);
            await client.RequestAsync<HeartbeatResponse>(new HeartbeatRequest(), version: 4);

            // The server counts a request shortly after the client has received the response.
            await Wait.UntilAsync(() => Page(collector).Contains("logbroker_kafka_connections{software=\"metrics-test\"} 1\n"));
        }

        await Wait.UntilAsync(() => Page(collector).Contains("logbroker_kafka_connections{software=\"metrics-test\"} 0\n"));
        string page = Page(collector);
        Assert.Contains("logbroker_kafka_errors_total{api=\"Heartbeat\",error=\"UnstableOffsetCommit\"} 1\n", page);
        Assert.Contains("logbroker_kafka_request_duration_seconds_count{api=\"Heartbeat\"}", page);
        Assert.Contains("logbroker_kafka_received_bytes_total{api=\"Heartbeat\"}", page);
        Assert.Contains("logbroker_kafka_sent_bytes_total{api=\"ApiVersions\"}", page);
    }

    private static string Page(MetricsCollector collector)
    {
        var text = new StringBuilder();
        collector.WriteTo(text, withPartitions: false);
        return text.ToString();
    }
}
