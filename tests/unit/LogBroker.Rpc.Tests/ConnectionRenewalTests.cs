using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using LogBroker.Rpc.Tests.Interop;

namespace LogBroker.Rpc.Tests;

public sealed class ConnectionRenewalTests
{
    /// <summary>A retired connection must still be pinged, or its calls would hang (compare grpc/grpc-dart#830).</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task APingWithoutAResponseEndsACallAsUnavailable(bool reconnects)
    {
        using var unresponsive = new TcpListener(IPAddress.Loopback, 0);
        unresponsive.Start();
        var second = TimeSpan.FromSeconds(1);
        using var channel = GrpcChannel.ForAddress($"http://{unresponsive.LocalEndpoint}", new GrpcChannelOptions
        {
            ConnectTimeout = TimeSpan.FromMinutes(1),
            KeepAlivePingDelay = second,
            KeepAlivePingTimeout = second,
        });
        Task call = channel.Unary(TestServiceMethods.EmptyCall, new Empty()).ResponseAsync;
        if (reconnects)
        {
            channel.Reconnect();
        }

        Assert.Equal(StatusCode.Unavailable, (await Assert.ThrowsAsync<RpcException>(() => call)).StatusCode);
    }

    [Fact]
    public async Task ReconnectingMovesLaterCallsAndLeavesARunningOneAlone()
    {
        var connections = new ConcurrentQueue<string>();
        var firstHasArrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var firstMayEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using FakeServer server = await FakeServer.StartAsync(async context =>
        {
            connections.Enqueue(context.Connection.Id);
            await (firstHasArrived.TrySetResult() ? firstMayEnd.Task : Task.CompletedTask);
            await FakeServer.Respond([0, 0, 0, 0, 0], "0")(context);
        });
        Task first = server.Channel.Unary(TestServiceMethods.EmptyCall, new Empty()).ResponseAsync;
        await firstHasArrived.Task;

        server.Channel.Reconnect();
        await server.Channel.Unary(TestServiceMethods.EmptyCall, new Empty()).ResponseAsync;
        firstMayEnd.SetResult();
        await first;
        Assert.Equal(2, connections.Distinct().Count());
    }
}
