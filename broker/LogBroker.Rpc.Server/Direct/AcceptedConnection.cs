using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Server;

/// <summary>
/// An accepted socket that gets Kestrel's pipes only when <see cref="Transport"/> is first used. Those pipes have loops of their own that
/// receive and send, which costs a copy and a thread hop each way; a protocol that wants neither uses <see cref="Socket"/> instead.
/// Kestrel counts and ends the connection in both cases. Thread-safe.
/// </summary>
public sealed class AcceptedConnection : ConnectionContext
{
    private readonly Func<Socket, ConnectionContext> _startPipes;
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _lock = new();
    private volatile ConnectionContext? _piped;
    private volatile IDuplexPipe? _transport;
    private bool _isAborted;

    internal AcceptedConnection(Socket socket, Func<Socket, ConnectionContext> startPipes)
    {
        _startPipes = startPipes;
        Socket = socket;
        LocalEndPoint = socket.LocalEndPoint;
        RemoteEndPoint = socket.RemoteEndPoint;
        ConnectionClosed = _closed.Token;
    }

    /// <summary>The socket. Not to be read or written once <see cref="HasPipes"/> is true.</summary>
    public Socket Socket { get; }

    /// <summary>True once <see cref="Transport"/> was used, as TLS does.</summary>
    public bool HasPipes => _transport is not null;

    public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

    public override IDuplexPipe Transport
    {
        get => _transport ??= StartPipes().Transport;
        set => _transport = value;
    }

    /// <summary>Makes <see cref="Transport"/> work without Kestrel's loops. Only a read or a write then notices a disconnect.</summary>
    public void UseSocketPipes() => _transport = new SocketPipes(new NetworkStream(Socket));

    public override void Abort(ConnectionAbortedException abortReason)
    {
        lock (_lock)
        {
            _isAborted = true;
        }

        if (_piped is { } piped)
        {
            piped.Abort(abortReason);
            return;
        }

        Socket.Dispose();
        _closed.Cancel();
    }

    public override ValueTask DisposeAsync()
    {
        if (_piped is { } piped)
        {
            return piped.DisposeAsync();
        }

        Abort();
        return default;
    }

    private ConnectionContext StartPipes()
    {
        lock (_lock)
        {
            ConnectionContext piped = _isAborted ? throw new IOException("The connection was closed.") : _startPipes(Socket);
            Features.Set(piped.Features.Get<IMemoryPoolFeature>());
            ConnectionClosed = piped.ConnectionClosed;
            return _piped = piped;
        }
    }
}
