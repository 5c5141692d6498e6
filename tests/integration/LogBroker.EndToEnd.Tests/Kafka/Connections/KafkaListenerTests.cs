using System.Net;
using System.Net.Sockets;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Server.Configuration;
using LogBroker.Server.Kafka;
using LogBroker.Server.Metrics;
using LogBroker.Server.Settings;
using LogBroker.Server.Wiring;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The address of the Kafka listener, and the fallback when its port is in use.</summary>
public sealed class KafkaListenerTests
{
    private const int UsualPort = 9092;

    private static readonly IKafkaHandler[] Handlers = [new ApiVersionsHandler([])];

    [Theory]
    [InlineData("", false)]
    [InlineData("1@127.0.0.1:7071,2@127.0.0.1:7072,3@127.0.0.1:7073", true)]
    public async Task If_the_default_port_is_taken_a_single_node_skips_the_listener_and_a_cluster_node_picks_another_port(
        string peers, bool isServed)
    {
        using Socket? taken = Take(UsualPort);
        using var metrics = new ServerMetrics(TimeProvider.System, commit: "");
        await using var listener = new KafkaListeners(
            OptionsOf(("Cluster:Peers", peers)), NoAuth.Authenticator, metrics, NullLoggerFactory.Instance);
        Assert.Null(await listener.OpenAsync(Handlers));
        Assert.Equal(isServed, listener.Advertised.Length > 0);
        if (isServed)
        {
            Assert.NotEqual(UsualPort, listener.BoundEndPoints[0].Port);
            await AssertRespondsAsync(listener);
        }
    }

    [Fact]
    public async Task A_configured_address_must_be_free()
    {
        using Socket taken = Take(0)!;
        using var metrics = new ServerMetrics(TimeProvider.System, commit: "");
        BrokerOptions options = OptionsOf(("Listen:Kafka", taken.LocalEndPoint!.ToString()!));
        await using var listener = new KafkaListeners(options, NoAuth.Authenticator, metrics, NullLoggerFactory.Instance);
        Assert.Contains("in use by another process", (await listener.OpenAsync(Handlers))!);
        Assert.Equal("", listener.Advertised);
    }

    [Fact]
    public async Task The_listener_reopens_at_the_same_address()
    {
        using var metrics = new ServerMetrics(TimeProvider.System, commit: "");
        await using var listener = new KafkaListeners(
            OptionsOf(("Listen:Kafka", "127.0.0.1:0")), NoAuth.Authenticator, metrics, NullLoggerFactory.Instance);
        await listener.OpenAsync(Handlers);
        string address = listener.Advertised;
        await listener.CloseAsync(TimeSpan.Zero);
        await Assert.ThrowsAsync<SocketException>(() => KafkaConnection.OpenAsync(address));
        await listener.OpenAsync(Handlers);
        Assert.Equal(address, listener.Advertised);
        await AssertRespondsAsync(listener);
    }

    [Fact]
    public async Task Clients_get_the_advertised_address()
    {
        using var metrics = new ServerMetrics(TimeProvider.System, commit: "");
        BrokerOptions options = OptionsOf(("Listen:Kafka", "127.0.0.1:0"), ("Node:AdvertisedKafka", "broker.example:9092"));
        await using var listener = new KafkaListeners(options, NoAuth.Authenticator, metrics, NullLoggerFactory.Instance);
        await listener.OpenAsync(Handlers);
        Assert.Equal("broker.example:9092", listener.Advertised);
    }

    [Fact]
    public async Task A_disabled_listener_stays_closed()
    {
        using var metrics = new ServerMetrics(TimeProvider.System, commit: "");
        await using var listener = new KafkaListeners(
            OptionsOf(("Listen:Kafka", "")), NoAuth.Authenticator, metrics, NullLoggerFactory.Instance);
        Assert.Null(await listener.OpenAsync(Handlers));
        Assert.Empty(listener.BoundEndPoints);
    }

    private static async Task AssertRespondsAsync(KafkaListeners listener)
    {
        await using KafkaConnection client = await KafkaConnection.OpenAsync(listener.BoundEndPoints[0].ToString());
        ApiVersionsResponse response = await client.RequestAsync<ApiVersionsResponse>(new ApiVersionsRequest(), version: 0);
        Assert.Contains(response.ApiKeys, api => api.ApiKey == (short)KafkaApi.ApiVersions);
    }

    private static BrokerOptions OptionsOf(params (string Key, string Value)[] written)
    {
        EffectiveConfig? config = ConfigLoader.Load(
            null,
            new Dictionary<string, string>(),
            written.Select(w => new RawConfigValue(w.Key, w.Value, ConfigOrigin.Flag, "test")),
            out IReadOnlyList<ConfigError> faults);
        Assert.Empty(faults);
        BrokerOptions? options = BrokerOptions.From(config!, null, out faults);
        Assert.Empty(faults);
        return options!;
    }

    /// <summary>Occupies a port. Returns null if it is already in use, which serves the test equally well.</summary>
    private static Socket? Take(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen();
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
