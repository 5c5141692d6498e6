using System.Net.Security;
using System.Net.Sockets;
using System.Text;

namespace LogBroker.Rpc;

/// <summary>
/// Opens a direct connection (<see cref="DirectProtocol"/>) to the address of a channel, with the channel's TLS, and presents a ticket.
/// </summary>
internal static class DirectDialer
{
    private const int KeepAliveSeconds = 10;

    /// <summary>Returns the connection, or null when the server did not accept it: a proxy may be in between. Never fails.</summary>
    public static async Task<Stream?> TryConnectAsync(GrpcChannel channel, string ticket)
    {
        IDisposable? opened = null;
        try
        {
            // Not cancelled with the call: the server would log a handshake that is broken off.
            using var timeout = new CancellationTokenSource(channel.Options.ConnectTimeout, channel.Options.TimeProvider);
            Socket socket =
                await HostConnector.ConnectAsync(channel.Address.IdnHost, channel.Address.Port, timeout.Token).ConfigureAwait(false);
            opened = socket;
            KeepAlive(socket);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            if (channel.Address.Scheme == Uri.UriSchemeHttps)
            {
                var encrypted = new SslStream(new ReadAheadStream(stream));
                opened = stream = encrypted;
                SslClientAuthenticationOptions tls = channel.Options.Tls?.Invoke() ?? new();
                tls.TargetHost = channel.Address.IdnHost;
                await encrypted.AuthenticateAsClientAsync(tls, timeout.Token).ConfigureAwait(false);
            }

            if (await IsAcceptedAsync(stream, ticket, timeout.Token).ConfigureAwait(false))
            {
                return stream;
            }
        }
        catch (Exception)
        {
            // Whatever the cause is, the call continues on HTTP/2.
        }

        opened?.Dispose();
        return null;
    }

    private static async Task<bool> IsAcceptedAsync(Stream stream, string ticket, CancellationToken cancellation)
    {
        byte[] request = [.. DirectProtocol.Preface, .. Encoding.ASCII.GetBytes(ticket)];
        byte[] response = new byte[DirectProtocol.Accepted.Length];
        await stream.WriteAsync(request, cancellation).ConfigureAwait(false);
        await stream.ReadExactlyAsync(response, cancellation).ConfigureAwait(false);
        return DirectProtocol.Accepted.SequenceEqual(response);
    }

    /// <summary>Enables TCP keep-alive: this connection has no HTTP/2 pings, and NAT gateways drop idle connections.</summary>
    private static void KeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
    }
}
