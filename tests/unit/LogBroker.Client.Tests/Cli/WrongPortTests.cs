using System.Net;
using LogBroker.Rpc.Server;

namespace LogBroker.Client.Tests;

/// <summary>The error for a client that connects to the wrong listener identifies that listener.</summary>
public sealed class WrongPortTests
{
    /// <summary>Regression: the error advised upgrading the older side.</summary>
    [Fact]
    public async Task ConnectingToThePeerPortIsReportedAsTheWrongPort()
    {
        // The peer listener serves only the services between nodes, and no client services.
        await using var peers = new GrpcServer(
            new GrpcServerOptions { EndPoints = [new IPEndPoint(IPAddress.Loopback, 0)] }, new GrpcServices());
        await peers.StartAsync();
        await using FakeBroker broker = await FakeBroker.StartAsync();
        CliCall run = await CliCall.RunAsync(broker, ["topic", "list", "-s", peers.BoundEndPoints[0].ToString()]);
        Assert.Equal(6, run.ExitCode);
        Assert.Contains("is the peer port of a broker", run.Error);
    }
}
