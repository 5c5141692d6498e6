using Grpc.Health.V1;
using Grpc.HealthCheck;
using LogBroker.Rpc.Server;
using ServingStatus = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;

namespace LogBroker.Rpc.Tests;

public sealed class HealthTests
{
    private static readonly Method<HealthCheckRequest, HealthCheckResponse> Check =
        Method.Create(Health.Descriptor, "Check", HealthCheckRequest.Parser, HealthCheckResponse.Parser);

    private static readonly Method<HealthCheckRequest, HealthCheckResponse> Watch =
        Method.Create(Health.Descriptor, "Watch", HealthCheckRequest.Parser, HealthCheckResponse.Parser);

    private static Task<TestServer> StartAsync(HealthServiceImpl health) =>
        TestServer.StartAsync(offered: new GrpcServices { Health = health });

    [Fact]
    public async Task CheckReturnsTheStatusOfServerAndService()
    {
        var health = new HealthServiceImpl();
        await using var server = await StartAsync(health);
        health.SetStatus("", ServingStatus.NotServing);
        Assert.Equal(ServingStatus.NotServing, await CheckAsync(server, ""));
        health.SetStatus("", ServingStatus.Serving);
        health.SetStatus("a.B", ServingStatus.NotServing);
        Assert.Equal(ServingStatus.Serving, await CheckAsync(server, ""));
        Assert.Equal(ServingStatus.NotServing, await CheckAsync(server, "a.B"));
        var unknown = await Assert.ThrowsAsync<RpcException>(() => CheckAsync(server, "c.D"));
        Assert.Equal(StatusCode.NotFound, unknown.StatusCode);
    }

    [Fact]
    public async Task WatchReportsEveryChangeAndTheStop()
    {
        var health = new HealthServiceImpl();
        await using var server = await StartAsync(health);
        using var watch = server.Channel.ServerStreaming(Watch, new HealthCheckRequest { Service = "a.B" });
        Assert.Equal(ServingStatus.ServiceUnknown, await NextAsync(watch));
        health.SetStatus("a.B", ServingStatus.NotServing);
        Assert.Equal(ServingStatus.NotServing, await NextAsync(watch));
        health.SetStatus("other", ServingStatus.Serving);
        health.SetStatus("a.B", ServingStatus.Serving);
        Assert.Equal(ServingStatus.Serving, await NextAsync(watch));
        var stop = server.Server.StopAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(ServingStatus.NotServing, await NextAsync(watch));
        Assert.False(await watch.ResponseStream.MoveNext());
        await stop;
    }

    private static async Task<ServingStatus> CheckAsync(TestServer server, string service) =>
        (await server.Channel.Unary(Check, new HealthCheckRequest { Service = service })).Status;

    private static async Task<ServingStatus> NextAsync(AsyncServerStreamingCall<HealthCheckResponse> watch)
    {
        Assert.True(await watch.ResponseStream.MoveNext().AsTask().WaitAsync(TimeSpan.FromSeconds(20)));
        return watch.ResponseStream.Current.Status;
    }
}
