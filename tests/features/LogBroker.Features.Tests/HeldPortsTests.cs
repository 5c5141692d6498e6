using System.Net;
using System.Net.Sockets;

namespace LogBroker.Features.Tests;

/// <summary>Regression: while a node was down, the kernel could assign its ports to another listener or an outgoing connection.</summary>
public sealed class HeldPortsTests
{
    [Fact]
    public async Task AServerCanListenOnAHeldPortRepeatedly()
    {
        Platform.RequireLinux("it relies on Linux's SO_REUSEADDR");
        using var ports = new HeldPorts(1);
        for (int i = 0; i < 3; i++)
        {
            using (var refused = new TcpClient())
            {
                var error = await Assert.ThrowsAsync<SocketException>(() => refused.ConnectAsync(IPAddress.Loopback, ports.Numbers[0]));
                Assert.Equal(SocketError.ConnectionRefused, error.SocketErrorCode);
            }

            using var server = new TcpListener(IPAddress.Loopback, ports.Numbers[0]);
            server.Start();
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, ports.Numbers[0]);
            using TcpClient accepted = await server.AcceptTcpClientAsync();
        }
    }

    [Fact]
    public async Task AHeldPortIsNeverAssignedAsAnEphemeralPort()
    {
        Platform.RequireLinux("it relies on Linux's SO_REUSEADDR");
        using var ports = new HeldPorts(500);
        var held = ports.Numbers.ToHashSet();
        Assert.Equal(500, held.Count);
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        for (int i = 0; i < 1_000; i++)
        {
            using var any = new TcpListener(IPAddress.Loopback, 0);
            any.Start();
            Assert.DoesNotContain(((IPEndPoint)any.LocalEndpoint).Port, held);
            using var client = new TcpClient();
            await client.ConnectAsync((IPEndPoint)server.LocalEndpoint);
            Assert.DoesNotContain(((IPEndPoint)client.Client.LocalEndPoint!).Port, held);
            using TcpClient accepted = await server.AcceptTcpClientAsync();
        }
    }
}
