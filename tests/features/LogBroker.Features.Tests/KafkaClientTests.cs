using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.Features.Tests;

/// <summary>Kafka clients of a broker inside a test.</summary>
public sealed class KafkaClientTests
{
    [Fact]
    public async Task Kafka_clients_are_served_when_enabled_and_find_the_node_again_after_a_restart()
    {
        var options = new LogBrokerTestServerOptions { ServesKafka = true };
        await using LogBrokerTestServer broker = await LogBrokerTestServer.StartAsync(options);
        string server = broker.KafkaServers;
        Assert.Equal(server, await ToldByAsync(server));
        await broker.Nodes[0].KillAsync();
        await broker.Nodes[0].StartAsync();
        Assert.Equal(server, await ToldByAsync(server));
    }

    [Fact]
    public async Task Kafka_clients_are_not_served_by_default()
    {
        await using LogBrokerTestServer broker = await LogBrokerTestServer.StartAsync();
        Assert.Equal("", broker.KafkaServers);
    }

    /// <summary>The address at which clients go on after their first question.</summary>
    private static async Task<string> ToldByAsync(string server)
    {
        await using KafkaConnection client = await KafkaConnection.OpenAsync(server);
        MetadataResponse response = await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = [] }, version: 9);
        MetadataResponse.MetadataResponseBroker told = Assert.Single(response.Brokers);
        return $"{told.Host}:{told.Port}";
    }
}
