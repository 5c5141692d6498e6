using System.Net;
using System.Net.Security;

namespace LogBroker.Rpc;

/// <summary>
/// The HTTP/2 connections that a channel starts calls on. They are closed when the channel has released them and their last call has ended,
/// because a handler that is disposed of sends no more pings. Thread-safe.
/// </summary>
internal sealed class ChannelConnections(Uri address, GrpcChannelOptions options)
{
    private int _references = 1;

    public HttpMessageInvoker Invoker { get; } = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        ConnectCallback = address.Scheme == Uri.UriSchemeHttps && options.Tls is { } tls
            ? (context, cancellationToken) => TlsConnection.ConnectAsync(context, tls, cancellationToken)
            : ReadAheadStream.ConnectAsync,
        ConnectTimeout = options.ConnectTimeout,
        EnableMultipleHttp2Connections = options.EnableMultipleHttp2Connections,
        InitialHttp2StreamWindowSize = options.StreamWindowBytes,
        KeepAlivePingDelay = options.KeepAlivePingDelay,
        KeepAlivePingTimeout = options.KeepAlivePingTimeout,
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        PooledConnectionIdleTimeout = options.IdleTimeout,
        UseCookies = false,
        UseProxy = false,
        SslOptions = new SslClientAuthenticationOptions { ApplicationProtocols = [SslApplicationProtocol.Http2] },
    });

    public void AddReference() => Interlocked.Increment(ref _references);

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            Invoker.Dispose();
        }
    }
}
