using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Accepts the connections of one address. A connection that gets a file descriptor that <see cref="DescriptorBudget"/> reserves is closed
/// immediately. With no descriptor at all, it retries after a pause and leaves pending connections in the kernel's queue. Returns null
/// after <see cref="UnbindAsync"/>. Failure policy: no connection error or shortage ends it. Kestrel never calls <see cref="AcceptAsync"/>
/// concurrently.
/// </summary>
internal sealed class SocketListener : IConnectionListener
{
    /// <summary>The pause after running out of descriptors.</summary>
    public static readonly TimeSpan ShortageBackoff = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan LogPeriod = TimeSpan.FromSeconds(10);

    private readonly Socket _socket;
    private readonly SocketConnectionContextFactory _connections;
    private readonly DescriptorBudget _descriptors;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Func<CancellationToken, ValueTask<Socket>> _accept;
    private readonly Func<Socket, ConnectionContext> _connect;
    private readonly LogRateLimiter _refusals;
    private readonly LogRateLimiter _shortages;
    private readonly CancellationTokenSource _unbound = new();

    /// <param name="socket">Bound and listening; owned from now on.</param>
    /// <param name="connections">Makes connections of sockets; owned from now on.</param>
    /// <param name="descriptors">Which descriptors connections may take.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Where refusals are logged.</param>
    /// <param name="accept">Replaces the socket's accept, for tests.</param>
    /// <param name="connect">Replaces Kestrel's connection factory.</param>
    public SocketListener(
        Socket socket,
        SocketConnectionContextFactory connections,
        DescriptorBudget descriptors,
        TimeProvider time,
        ILogger log,
        Func<CancellationToken, ValueTask<Socket>>? accept = null,
        Func<Socket, ConnectionContext>? connect = null)
    {
        _socket = socket;
        _connections = connections;
        _descriptors = descriptors;
        _time = time;
        _log = log;
        _accept = accept ?? socket.AcceptAsync;
        _connect = connect ?? connections.Create;
        _refusals = new LogRateLimiter(LogPeriod, time);
        _shortages = new LogRateLimiter(LogPeriod, time);
        EndPoint = socket.LocalEndPoint!;
    }

    public EndPoint EndPoint { get; }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Socket? accepted = null;
            try
            {
                accepted = await _accept(cancellationToken);
                if (_descriptors.Allows(accepted.SafeHandle))
                {
                    accepted.NoDelay = true;
                    return _connect(accepted);
                }

                LogRefused(accepted);
                accepted.Dispose();
            }
            catch (ObjectDisposedException)
            {
                return null;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.OperationAborted || _unbound.IsCancellationRequested)
            {
                return null;
            }
            catch (SocketException) when (accepted is not null)
            {
                accepted.Dispose();
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted)
            {
                // The client disconnected while it waited to be accepted.
            }
            catch (SocketException e)
            {
                if (!await BackOffAsync(e))
                {
                    return null;
                }
            }
        }
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _unbound.Cancel();
        _socket.Dispose();
        return default;
    }

    public ValueTask DisposeAsync()
    {
        _unbound.Cancel();
        _socket.Dispose();
        _connections.Dispose();
        return default;
    }

    /// <summary>Pauses after a failed accept. Returns false when the listener was unbound meanwhile.</summary>
    private async ValueTask<bool> BackOffAsync(SocketException error)
    {
        if (_shortages.TryAcquire(out long suppressed))
        {
            RpcLog.AcceptingWaits(
                _log, EndPoint.ToString()!, ShortageBackoff.TotalMilliseconds, error.Message, _descriptors.Limit, suppressed);
        }

        await Task.Delay(ShortageBackoff, _time, _unbound.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !_unbound.IsCancellationRequested;
    }

    private void LogRefused(Socket accepted)
    {
        if (_refusals.TryAcquire(out long suppressed))
        {
            RpcLog.NoDescriptorForConnection(
                _log, EndPoint.ToString()!, accepted.Handle, _descriptors.Limit, _descriptors.Reserve, suppressed, _refusals.PeriodSeconds);
        }
    }
}
