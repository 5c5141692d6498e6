using System.Net;
using System.Net.Sockets;

namespace LogBroker.Rpc.Tests;

public sealed class HostConnectorTests
{
    /// <summary>On Linux a listener with a full backlog does not respond, like a machine that is switched off.</summary>
    [Fact]
    public async Task AnAddressThatDoesNotRespondIsSkipped()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other systems refuse a connection when the backlog is full");
        using var unresponsive = new TcpListener(IPAddress.Loopback, 0);
        using var alive = new TcpListener(IPAddress.Loopback, 0);
        unresponsive.Start(backlog: 0);
        alive.Start();
        IPEndPoint[] both = [(IPEndPoint)unresponsive.LocalEndpoint, (IPEndPoint)alive.LocalEndpoint];
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using Socket filler = await HostConnector.ConnectAsync(both[..1], patience.Token);
        Assert.True(unresponsive.Server.Poll(TimeSpan.FromSeconds(30), SelectMode.SelectRead));

        using Socket connected = await HostConnector.ConnectAsync(both, patience.Token);
        Assert.Equal(alive.LocalEndpoint, connected.RemoteEndPoint);
    }
}
