using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace LogBroker.Rpc.Server;

/// <summary>
/// The addresses and limits of a <see cref="GrpcServer"/>. Kestrel's own defaults are unlimited or off for many of them, so all are set
/// here on purpose. Read when the server starts.
/// </summary>
public sealed record GrpcServerOptions
{
    /// <summary>Where to listen; port 0 takes a free one. Default: loopback, port 0.</summary>
    public IReadOnlyList<IPEndPoint> EndPoints { get; init; } = [new IPEndPoint(IPAddress.Loopback, 0)];

    /// <summary>
    /// The largest request message, in bytes; default 4 MiB. A longer one is refused from its prefix with RESOURCE_EXHAUSTED.
    /// </summary>
    public int ReceiveBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>The largest response message, in bytes; default 64 MiB. A longer one ends the call with RESOURCE_EXHAUSTED.</summary>
    public int SendBytesMax { get; init; } = 64 * 1024 * 1024;

    /// <summary>Maximum concurrent calls; default 4096. Further calls fail with RESOURCE_EXHAUSTED.</summary>
    public int CallsMax { get; init; } = 4096;

    /// <summary>Maximum open connections; default 4096. Further ones are closed immediately.</summary>
    public int ConnectionsMax { get; init; } = 4096;

    /// <summary>
    /// The descriptors that connections may use; default <see cref="DescriptorBudget.ForClients"/>. Excess connections are closed.
    /// </summary>
    public DescriptorBudget Descriptors { get; init; } = DescriptorBudget.ForClients;

    /// <summary>Streams on one connection, advertised to the client in SETTINGS; default 100.</summary>
    public int StreamsPerConnectionMax { get; init; } = 100;

    /// <summary>All headers of a request together, in bytes; default 32 KiB. More ends the connection or the stream.</summary>
    public int HeadersBytesMax { get; init; } = 32 * 1024;

    /// <summary>One header of a request, in bytes; default 16 KiB.</summary>
    public int HeaderBytesMax { get; init; } = 16 * 1024;

    /// <summary>Headers of a request; default 100.</summary>
    public int HeaderCountMax { get; init; } = 100;

    /// <summary>Flow-control window of a connection, in bytes; default 1 MiB.</summary>
    public int ConnectionWindowBytes { get; init; } = 1024 * 1024;

    /// <summary>Flow-control window of a stream, in bytes; default 768 KiB.</summary>
    public int StreamWindowBytes { get; init; } = 768 * 1024;

    /// <summary>The largest HTTP/2 frame accepted, in bytes, 16 KiB to 16 MiB; default 16 KiB.</summary>
    public int FrameBytesMax { get; init; } = 16 * 1024;

    /// <summary>Response bytes of a connection that wait for the network before writers wait; default 256 KiB.</summary>
    public long ResponseBufferBytesMax { get; init; } = 256 * 1024;

    /// <summary>Time for a new connection to send the HTTP/2 preface, before it is closed; default 5 s.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Time for all headers of a request to arrive, from the first; default 10 s.</summary>
    public TimeSpan HeadersTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A connection without calls is closed after this time; default 10 min.</summary>
    public TimeSpan ConnectionIdleTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>A connection from which nothing came for this long is pinged; default 30 s, infinite turns pings off.</summary>
    public TimeSpan KeepAlivePingDelay { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A ping not answered within this time closes the connection; default 20 s.</summary>
    public TimeSpan KeepAlivePingTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Time for a request message to arrive whole, from its first byte (in a call with a single request, from the call's start); default 30
    /// s. After it the call ends with DEADLINE_EXCEEDED. It replaces a minimum data rate, which legitimately idle streams could not meet.
    /// </summary>
    public TimeSpan MessageReadTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Time that a written response may wait for a client that does not read; default 5 min. After it the call is reset.
    /// </summary>
    public TimeSpan MessageWriteTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Time that a handler may wait for the next message of a stream; default infinite. After it the call ends with CANCELLED.
    /// </summary>
    public TimeSpan StreamIdleTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Time for a handler to return after its call was cancelled, before its stream is reset; default 1 s.</summary>
    public TimeSpan CancelledCallGrace { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Lets duplex calls that request it move their messages to a second socket, outside HTTP/2; default false.</summary>
    public bool OffersDirectConnections { get; init; }

    /// <summary>
    /// Lets Kestrel's transport send and receive on the thread that has the bytes, and keep a receive buffer for each connection; default
    /// false. It saves two thread hops, and suits a few busy connections. Handlers still run on the thread pool.
    /// </summary>
    public bool HasInlineTransport { get; init; }

    /// <summary>Puts connection middleware, such as TLS, in front of each address; null for none.</summary>
    public Action<ListenOptions>? ConfigureListener { get; init; }

    /// <summary>
    /// Admits or rejects a call before any of its messages is read: returns null, or the error status. A call that it admits without an
    /// <see cref="IAuthorizedCall"/> may send small messages only.
    /// </summary>
    public Func<HttpContext, Grpc.Core.IMethod, ValueTask<Google.Rpc.Status?>>? Admit { get; init; }

    /// <summary>Notified when calls end; may be null.</summary>
    public IServerCallObserver? Observer { get; init; }

    /// <summary>The clock of the timeouts of calls; default the system's. Deadlines and connections have their own.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    internal void ApplyTo(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowSynchronousIO = false;
        var limits = kestrel.Limits;
        limits.MaxConcurrentConnections = ConnectionsMax;
        limits.MaxConcurrentUpgradedConnections = 0;
        limits.KeepAliveTimeout = ConnectionIdleTimeout;
        limits.RequestHeadersTimeout = HeadersTimeout;
        limits.MaxRequestHeadersTotalSize = HeadersBytesMax;
        limits.MaxRequestHeaderCount = HeaderCountMax;
        limits.MaxResponseBufferSize = ResponseBufferBytesMax;
        // Streaming bodies are unbounded and may be idle, so message size limits and read timeouts apply instead.
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        limits.Http2.MaxStreamsPerConnection = StreamsPerConnectionMax;
        limits.Http2.MaxRequestHeaderFieldSize = HeaderBytesMax;
        limits.Http2.MaxFrameSize = FrameBytesMax;
        limits.Http2.InitialConnectionWindowSize = ConnectionWindowBytes;
        limits.Http2.InitialStreamWindowSize = StreamWindowBytes;
        limits.Http2.KeepAlivePingDelay = KeepAlivePingDelay == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : KeepAlivePingDelay;
        limits.Http2.KeepAlivePingTimeout = KeepAlivePingTimeout;
    }
}
