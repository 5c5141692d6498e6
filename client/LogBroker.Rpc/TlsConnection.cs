using System.Net.Security;
using System.Security.Authentication;

namespace LogBroker.Rpc;

/// <summary>Performs the TLS handshake for SocketsHttpHandler, which would otherwise never pick up renewed certificates.</summary>
internal static class TlsConnection
{
    public static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, Func<SslClientAuthenticationOptions> tls, CancellationToken cancellationToken)
    {
        var stream = new SslStream(await ReadAheadStream.ConnectAsync(context, cancellationToken).ConfigureAwait(false));
        try
        {
            var options = tls();
            options.TargetHost = context.DnsEndPoint.Host.Trim('[', ']');
            options.ApplicationProtocols = [SslApplicationProtocol.Http2];
            await HandshakeAsync(stream, options, cancellationToken).ConfigureAwait(false);
            return stream.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2
                ? stream
                : throw new IOException("the port speaks TLS but not gRPC; it may be the one for Kafka clients");
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private static async Task HandshakeAsync(SslStream stream, SslClientAuthenticationOptions options, CancellationToken cancellationToken)
    {
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw new AuthenticationException("the server closed the connection in the handshake, as a port without TLS does", e);
        }
    }
}
