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
        Assert.Equal(server, await AdvertisedAddressAsync(server));
        await broker.Nodes[0].KillAsync();
        await broker.Nodes[0].StartAsync();
        Assert.Equal(server, await AdvertisedAddressAsync(server));
    }

    [Fact]
    public async Task Kafka_clients_are_not_served_by_default()
    {
        await using LogBrokerTestServer broker = await LogBrokerTestServer.StartAsync();
        Assert.Equal("", broker.KafkaServers);
    }

    /// <summary>Returns the broker address that the Metadata response advertises.</summary>
    private static async Task<string> AdvertisedAddressAsync(string server)
    {
        await using KafkaConnection client = await KafkaConnection.OpenAsync(server);
        MetadataResponse response = await client.RequestAsync<MetadataResponse>(new MetadataRequest { Topics = [] }, version: 9);
        MetadataResponse.MetadataResponseBroker advertised = Assert.Single(response.Brokers);
        return $"{advertised.Host}:{advertised.Port}";
    }
}
