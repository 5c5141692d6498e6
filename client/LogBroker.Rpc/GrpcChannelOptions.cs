using System.Net.Security;

namespace LogBroker.Rpc;

/// <summary>The limits and timeouts of a <see cref="GrpcChannel"/>. Copied when the channel is made.</summary>
public sealed record GrpcChannelOptions
{
    /// <summary>The largest message accepted, in bytes; default 4 MiB. A longer one ends the call with RESOURCE_EXHAUSTED.</summary>
    public int ReceiveBytesMax { get; init; } = GrpcProtocol.DefaultMessageBytesMax;

    /// <summary>The largest message sent, in bytes; default unlimited (2³¹−1).</summary>
    public int SendBytesMax { get; init; } = int.MaxValue;

    /// <summary>The TCP connect timeout; default 5 s. When it expires, calls end with UNAVAILABLE.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>After this long without a frame a connection with calls is pinged; default 10 s, infinite turns it off.</summary>
    public TimeSpan KeepAlivePingDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A ping not answered within this time closes the connection, its calls end with UNAVAILABLE; default 10 s.</summary>
    public TimeSpan KeepAlivePingTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A connection without calls is closed after this time; default 5 min.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Open a further connection when the server's limit of streams per connection is reached (default), instead of waiting
    /// for a stream to end.
    /// </summary>
    public bool EnableMultipleHttp2Connections { get; init; } = true;

    /// <summary>
    /// Bytes that a server may send ahead on each stream, 65,535 to 16 MiB; default 1 MiB. .NET lets it grow to 16 MiB on
    /// fast connections, where the buffers outgrow the array pool and become garbage (about half of what is read): a process
    /// that mostly reads from near servers does well to turn that off with the runtime option
    /// <c>System.Net.SocketsHttpHandler.Http2FlowControl.DisableDynamicWindowSizing</c>.
    /// </summary>
    public int StreamWindowBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// Creates the TLS options of each new connection to an https address, so that a running client picks up renewed certificates. The
    /// channel sets their target host and application protocol. The message of an <c>AuthenticationException</c> from here or from the
    /// validation callback is in the call's status, which is UNAVAILABLE. Default: the system's CAs, and no client certificate.
    /// </summary>
    public Func<SslClientAuthenticationOptions>? Tls { get; init; }

    /// <summary>Sent with every call; must not be modified afterwards.</summary>
    public Metadata? Headers { get; init; }

    /// <summary>
    /// Gives each call its <c>authorization</c> header; only for https addresses. An <see cref="RpcException"/> from here ends the call
    /// with its status, before anything is sent.
    /// </summary>
    public Func<CancellationToken, ValueTask<string>>? Authorization { get; init; }

    /// <summary>Allows <see cref="Authorization"/> for an <c>http</c> address; default false.</summary>
    public bool AllowsPlaintextAuthorization { get; init; }

    /// <summary>
    /// Carries the unary calls in place of a connection, for a server in the same process. Streams still connect. The channel does not
    /// dispose of it. Default: none.
    /// </summary>
    public HttpMessageInvoker? UnaryInvoker { get; init; }

    /// <summary>The clock of deadlines; default the system's.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;
}
