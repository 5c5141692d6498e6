using System.Net;
using System.Net.Sockets;

namespace LogBroker.Chaos;

/// <summary>
/// Forwards TCP connections to a target port, with a valve for each direction. Refuses connections while the target is marked as down, as
/// the target itself would. Thread-safe.
/// </summary>
internal sealed class TcpProxy : IAsyncDisposable
{
    private const int PieceBytes = 64 * 1024;

    private readonly Lock _gate = new();
    private readonly Func<int> _targetPort;
    private readonly Dictionary<CancellationTokenSource, Valve?> _links = [];
    private readonly Func<int, Valve?>? _valveOfDialer;
    private Socket? _listener;

    /// <param name="port">The listening port.</param>
    /// <param name="targetPort">The port to forward to.</param>
    /// <param name="valveOfDialer">Looks up an extra valve for both directions by source port; null for none.</param>
    public TcpProxy(int port, int targetPort, Func<int, Valve?>? valveOfDialer = null)
        : this(port, () => targetPort, valveOfDialer)
    {
    }

    /// <summary>Chooses the target for each connection, as a load balancer does.</summary>
    public TcpProxy(int port, Func<int> targetPort, Func<int, Valve?>? valveOfDialer = null)
    {
        _valveOfDialer = valveOfDialer;
        Port = port;
        _targetPort = targetPort;
        Listen();
    }

    public int Port { get; }

    public string Address => $"127.0.0.1:{Port}";

    /// <summary>The direction from the connecting side to the target.</summary>
    public Valve Up { get; } = new();

    /// <summary>The direction from the target to the connecting side.</summary>
    public Valve Down { get; } = new();

    /// <summary>Accepts connections again.</summary>
    public void Listen()
    {
        lock (_gate)
        {
            if (_listener is not null)
            {
                return;
            }

            _listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            _listener.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            _listener.Bind(new IPEndPoint(IPAddress.Loopback, Port));
            _listener.Listen(128);
            _ = AcceptAsync(_listener);
        }
    }

    /// <summary>Refuses new connections. Existing ones stay open.</summary>
    public void Refuse()
    {
        lock (_gate)
        {
            _listener?.Dispose();
            _listener = null;
        }
    }

    /// <summary>Resets the open connections and discards their held bytes.</summary>
    /// <param name="ofDialer">Resets only the connections that use this extra valve; null for all.</param>
    public void Reset(Valve? ofDialer = null)
    {
        lock (_gate)
        {
            foreach (var (link, _) in _links.Where(link => ofDialer is null || link.Value == ofDialer).ToArray())
            {
                link.Cancel();
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        Refuse();
        Reset();
        return ValueTask.CompletedTask;
    }

    private async Task AcceptAsync(Socket listener)
    {
        try
        {
            while (true)
            {
                _ = CarryAsync(await listener.AcceptAsync());
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The listener was closed.
        }
    }

    private async Task CarryAsync(Socket dialed)
    {
        using var end = new CancellationTokenSource();
        Valve? ofDialer = _valveOfDialer?.Invoke(((IPEndPoint)dialed.RemoteEndPoint!).Port);
        lock (_gate)
        {
            _links.Add(end, ofDialer);
        }

        var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            dialed.NoDelay = true;
            await target.ConnectAsync(IPAddress.Loopback, _targetPort(), end.Token);
            Valve[] own = ofDialer is null ? [] : [ofDialer];
            var first = await Task.WhenAny(
                PumpAsync(dialed, target, [Up, .. own], end.Token), PumpAsync(target, dialed, [Down, .. own], end.Token));
            await first;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // One side has closed, so close the other.
        }
        finally
        {
            lock (_gate)
            {
                _links.Remove(end);
            }

            await end.CancelAsync();
            Drop(dialed);
            Drop(target);
        }
    }

    private static async Task PumpAsync(Socket from, Socket to, Valve[] valves, CancellationToken end)
    {
        byte[] piece = new byte[PieceBytes];
        while (true)
        {
            int count = await from.ReceiveAsync(piece, end);
            foreach (var valve in valves)
            {
                await valve.PassAsync(end);
            }

            if (count == 0)
            {
                return;
            }

            for (int sent = 0; sent < count;)
            {
                sent += await to.SendAsync(piece.AsMemory(sent, count - sent), end);
            }
        }
    }

    // Close with RST instead of FIN, as a killed process would.
    private static void Drop(Socket socket)
    {
        try
        {
            socket.LingerState = new LingerOption(true, 0);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Never connected.
        }

        socket.Dispose();
    }
}
