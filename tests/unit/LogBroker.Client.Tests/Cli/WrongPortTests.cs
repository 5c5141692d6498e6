using System.Net;
using LogBroker.Rpc.Server;

namespace LogBroker.Client.Tests;

/// <summary>Who asks at the wrong door is told which one it is.</summary>
public sealed class WrongPortTests
{
    /// <summary>The advice was to upgrade the older side.</summary>
    [Fact]
    public async Task ConnectingToThePeerPortIsReportedAsTheWrongPort()
    {
        // Nodes offer each other services of their own, and none of those for clients.
        await using var peers = new GrpcServer(
            new GrpcServerOptions { EndPoints = [new IPEndPoint(IPAddress.Loopback, 0)] }, new GrpcServices());
        await peers.StartAsync();
        await using FakeBroker broker = await FakeBroker.StartAsync();
        CliCall run = await CliCall.RunAsync(broker, ["topic", "list", "-s", peers.BoundEndPoints[0].ToString()]);
        Assert.Equal(6, run.ExitCode);
        Assert.Contains("is the peer port of a broker", run.Error);
    }
}
