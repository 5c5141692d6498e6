using System.Collections.Concurrent;

namespace LogBroker.Rpc;

/// <summary>
/// A channel to one server: starts calls over a pool of HTTP/2 connections to one address. Connects on demand and reconnects after a
/// failure; calls are never retried here. Thread-safe; one per server is enough.
/// </summary>
public sealed class GrpcChannel : IAsyncDisposable, IDisposable
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, Uri> _uris = new();
    private readonly CancellationTokenSource _closed = new();
    private ChannelConnections? _connections;
    private volatile bool _disposed;

    private GrpcChannel(Uri address, GrpcChannelOptions options)
    {
        Address = address;
        Options = options;
        _connections = new ChannelConnections(address, options);
    }

    /// <summary>The server's address.</summary>
    public Uri Address { get; }

    /// <summary>The limits that the channel was made with.</summary>
    public GrpcChannelOptions Options { get; }

    /// <summary>Fires when the channel is disposed.</summary>
    internal CancellationToken Closed => _closed.Token;

    /// <summary>
    /// A channel to <c>http://host:port</c> (HTTP/2 without TLS) or <c>https://host:port</c>. Connects with the first call.
    /// </summary>
    /// <exception cref="ArgumentException">The address is not an absolute http or https address, or has a path.</exception>
    public static GrpcChannel ForAddress(string address, GrpcChannelOptions? options = null)
    {
        if (!Uri.TryCreate(address, UriKind.Absolute, out var uri))
        {
            throw new ArgumentException($"'{Escaped.Truncate(address)}' is not an address like http://host:port.", nameof(address));
        }

        return ForAddress(uri, options);
    }

    /// <inheritdoc cref="ForAddress(string, GrpcChannelOptions?)"/>
    public static GrpcChannel ForAddress(Uri address, GrpcChannelOptions? options = null)
    {
        if (!address.IsAbsoluteUri || address.Scheme is not ("http" or "https") || address.PathAndQuery != "/")
        {
            throw new ArgumentException(
                $"'{Escaped.Truncate(address.ToString())}' is not an address like http://host:port.", nameof(address));
        }

        if (options is { Authorization: not null, AllowsPlaintextAuthorization: false } && address.Scheme != Uri.UriSchemeHttps)
        {
            throw new ArgumentException($"Credentials are not sent without TLS; use https://{address.Authority}.", nameof(address));
        }

        return new GrpcChannel(address, options ?? new GrpcChannelOptions());
    }

    /// <summary>Starts a call of one request and one response; await the result, or use its parts.</summary>
    public AsyncUnaryCall<TResponse> Unary<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, CallOptions options = default)
    {
        Require(method, MethodType.Unary);
        var call = ClientCall<TRequest, TResponse>.Start(this, method, options, request);
        return new AsyncUnaryCall<TResponse>(call, call.ReadSingleResponseAsync());
    }

    /// <summary>Starts a call of one request and many responses.</summary>
    public AsyncServerStreamingCall<TResponse> ServerStreaming<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, CallOptions options = default)
    {
        Require(method, MethodType.ServerStreaming);
        var call = ClientCall<TRequest, TResponse>.Start(this, method, options, request);
        return new AsyncServerStreamingCall<TResponse>(call, call.Reader);
    }

    /// <summary>Starts a call of many requests and one response.</summary>
    public AsyncClientStreamingCall<TRequest, TResponse> ClientStreaming<TRequest, TResponse>(
        Method<TRequest, TResponse> method, CallOptions options = default)
    {
        Require(method, MethodType.ClientStreaming);
        var call = ClientCall<TRequest, TResponse>.Start(this, method, options);
        return new AsyncClientStreamingCall<TRequest, TResponse>(call, call.Writer!, call.ReadSingleResponseAsync());
    }

    /// <summary>Starts a call of many requests and many responses.</summary>
    public AsyncDuplexStreamingCall<TRequest, TResponse> Duplex<TRequest, TResponse>(
        Method<TRequest, TResponse> method, CallOptions options = default)
    {
        Require(method, MethodType.DuplexStreaming);
        var call = ClientCall<TRequest, TResponse>.Start(this, method, options);
        return new AsyncDuplexStreamingCall<TRequest, TResponse>(call, call.Writer!, call.Reader);
    }

    /// <summary>Starts later calls on a new connection. Running calls continue on theirs, which is closed after them.</summary>
    public void Reconnect()
    {
        lock (_lock)
        {
            _connections?.Release();
            _connections = null;
        }
    }

    /// <summary>Closes all connections; calls that run end with UNAVAILABLE or CANCELLED.</summary>
    public void Dispose()
    {
        _disposed = true;
        _closed.Cancel(); // a connection stays open until its last call has ended
        Reconnect();
    }

    /// <inheritdoc cref="Dispose"/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Returns the current connections with a reference, which the call releases when it ends.</summary>
    internal ChannelConnections AcquireConnections()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            _connections ??= new ChannelConnections(Address, Options);
            _connections.AddReference();
            return _connections;
        }
    }

    internal Uri UriOf(Method method) =>
        _uris.GetOrAdd(method.FullName, static (path, address) => new Uri(address, path), Address);

    private void Require(Method method, MethodType type)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        if (method.Type != type)
        {
            throw new ArgumentException($"{method} cannot be called as {type}.", nameof(method));
        }
    }
}
