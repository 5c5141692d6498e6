using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The ways in which a proxy may treat a connection that is not HTTP/2.</summary>
public enum ProxyMode
{
    Forwards,
    Refuses,
    Ignores,
}

/// <summary>A TCP proxy for the gRPC port of a test's broker. It forwards HTTP/2, and treats direct connections as configured.</summary>
internal sealed class DirectProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Socket> _direct = new();

    public DirectProxy(ServerProcess server, ProxyMode mode)
    {
        _listener.Start();
        _ = AcceptAsync(server.GrpcAddress, mode);
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    public int DirectConnections => _direct.Count;

    /// <summary>Closes the direct connections, and leaves those of HTTP/2 open.</summary>
    public void CloseDirect() => Array.ForEach([.. _direct], socket => socket.Dispose());

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(string server, ProxyMode mode)
    {
        while (true)
        {
            _ = ServeAsync(await _listener.AcceptSocketAsync(), server, mode);
        }
    }

    private async Task ServeAsync(Socket socket, string server, ProxyMode mode)
    {
        socket.NoDelay = true;
        await using var client = new NetworkStream(socket, ownsSocket: true);
        byte[] first = new byte[1];
        await socket.ReceiveAsync(first, SocketFlags.Peek);
        if (first[0] != 'P')
        {
            _direct.Enqueue(socket);
            if (mode != ProxyMode.Forwards)
            {
                await client.WriteAsync(mode == ProxyMode.Refuses ? "HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray() : []);
                await client.CopyToAsync(Stream.Null);
                return;
            }
        }

        await using NetworkStream broker = await SecuredServer.ConnectAsync(server);
        await Task.WhenAny(client.CopyToAsync(broker), broker.CopyToAsync(client));
    }
}
