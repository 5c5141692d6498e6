using System.Collections;
using System.Net;
using System.Net.Sockets;
using Grpc.HealthCheck;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.Kafka;
using LogBroker.Server.Process;
using LogBroker.Server.Settings;
using LogBroker.Server.Stopping;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The responses of an unhealthy node to probes and clients.</summary>
public sealed class UnhealthyNodeListenerTests
{
    private static readonly BrokerError TryAgain = new(ErrorCode.NotLeader, "try again");

    private readonly StubBroker _broker = new(1);

    [Fact]
    public void Probes_reflect_the_health_of_the_node_and_not_of_the_cluster()
    {
        var health = new NodeHealth(new HealthServiceImpl());
        health.Serving(_broker);
        _broker.PartitionsLeaderless = 3;
        Assert.Equal((true, true), (health.Live().IsOk, health.Ready().IsOk));
        _broker.Health = new BrokerHealth { Outdated = TryAgain, ShouldBeAvoided = true };
        Assert.Equal((true, false), (health.Live().IsOk, health.Ready().IsOk));
        _broker.Health = _broker.Health with { NeedsRestart = true };
        Assert.False(health.Live().IsOk);
    }

    /// <summary>Equal disks fill up together, and a Service without a ready node would admit no reader.</summary>
    [Fact]
    public void A_full_disk_alone_leaves_a_node_ready()
    {
        var health = new NodeHealth(new HealthServiceImpl());
        health.Serving(_broker);
        _broker.IsDiskFull = true;
        Assert.True(health.Ready().IsOk);
        _broker.Health = new BrokerHealth { Outdated = TryAgain, ShouldBeAvoided = true };
        Assert.False(health.Ready().IsOk);
    }

    [Fact]
    public async Task Probes_get_a_response_when_idle_connections_fill_the_port()
    {
        await using var server = await ServerProcess.StartAsync(arguments: ["--limits:maxhttpconnections", "2"]);
        using var http = new HttpClient();
        TcpClient[] idle = [.. Enumerable.Range(0, 100).Select(_ => new TcpClient())];
        try
        {
            await Task.WhenAll(idle.Select(c => c.ConnectAsync(IPEndPoint.Parse(server.HttpAddress))));
            Assert.Equal("live\n", await http.GetStringAsync(server.HttpUri("/healthz/live")));
            using HttpResponseMessage refused = await http.GetAsync(server.HttpUri("/metrics"));
            Assert.Contains("Limits:MaxHttpConnections", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
        finally
        {
            Array.ForEach(idle, c => c.Dispose());
        }

        await Wait.UntilAsync(async () => (await http.GetAsync(server.HttpUri("/metrics"))).IsSuccessStatusCode);
    }

    [Fact]
    public async Task Kafka_clients_are_disconnected_by_a_node_that_cannot_serve_them()
    {
        await using var server = await TestKafkaServer.StartAsync(
            MetadataReadyGuard.Guard(new MetadataHandler(new KafkaCluster(_broker), null), _broker));
        _broker.Health = new BrokerHealth { Outdated = TryAgain };
        await using KafkaConnection client = await server.ConnectAsync();
        await client.RequestAsync<MetadataResponse>(new MetadataRequest { Topics = [] }, 4);
        var response = await client.RequestAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "orders" }] }, 4);
        Assert.Equal((short)KafkaError.LeaderNotAvailable, response.Topics[0].ErrorCode);
        Assert.Null(await client.ReceiveFrameAsync());

        _broker.NotReady = TryAgain;
        await using KafkaConnection early = await server.ConnectAsync();
        await early.SendAsync(new MetadataRequest { Topics = null }, 4);
        Assert.Null(await early.ReceiveFrameAsync());
    }

    [Theory]
    [InlineData(3, ServerExit.Ok)]
    [InlineData(int.MaxValue, ServerExit.Failed)]
    public async Task The_listener_waits_for_a_host_name_that_does_not_resolve_yet(int failures, int exitCode)
    {
        var time = new FakeTimeProvider();
        using var errors = new StringWriter();
        var loading = StartupOptions.LoadAsync(
            (out faults) =>
            {
                faults = [new ConfigError("flag", "Listen:Grpc", "here:1", "does not resolve", "wait") { IsUnresolvedName = true }];
                return failures-- > 0 ? null : BrokerOptions.From(ConfigLoader.Load(null, new Hashtable(), [], out _)!, null, out faults);
            },
            errors,
            time);
        await Wait.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(failures > 3 ? 30 : 0.5));
            return loading.IsCompleted;
        });
        Assert.Equal(exitCode, (await loading).ExitCode);
        Assert.StartsWith("logbrokerd: waiting", errors.ToString(), StringComparison.Ordinal);
    }
}
