using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Security;

/// <summary>
/// Reloads the revocation list every second, and closes the connections of certificates that it revokes. A file that cannot be used
/// changes nothing. Thread-safe.
/// </summary>
public sealed class RevocationFile : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ConnectionContext, (ListenerKind Kind, TlsPeer Peer)> _connections = new();
    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private volatile RevocationList _current;
    private volatile string? _refusal;

    internal RevocationFile(RevocationList first, TimeProvider time, ILogger log)
    {
        _current = first;
        _time = time;
        _log = log;
        _timer = time.CreateTimer(_ => Reload(), null, Period, Period);
    }

    /// <summary>The last good content.</summary>
    public RevocationList Current => _current;

    /// <summary>A problem that an operator must attend to, or null.</summary>
    internal string? Problem
    {
        get
        {
            if (_refusal is { } refusal)
            {
                return $"the changed revocation list is not used: {refusal}";
            }

            if (_current.NextUpdate < _time.GetUtcNow())
            {
                return $"the revocation list {_current.Path} is out of date since {_current.NextUpdate:u}";
            }

            return null;
        }
    }

    /// <summary>Serves a connection until it ends or its certificate is revoked.</summary>
    internal async Task ServeAsync(ConnectionContext connection, ListenerKind listener, TlsPeer peer, ConnectionDelegate next)
    {
        _connections[connection] = (listener, peer);
        try
        {
            // The list may have changed since the handshake.
            CloseIfRevoked(connection, listener, peer);
            await next(connection);
        }
        finally
        {
            _connections.TryRemove(connection, out _);
        }
    }

    public void Dispose() => _timer.Dispose();

    private void CloseIfRevoked(ConnectionContext connection, ListenerKind listener, TlsPeer peer)
    {
        if (_current.ProblemOf(peer.Chain) is { } problem)
        {
            SecurityLog.ConnectionClosed(_log, listener.Name, $"{connection.RemoteEndPoint}", problem, 0);
            connection.Abort();
        }
    }

    private void Reload()
    {
        lock (_lock)
        {
            try
            {
                RevocationList before = _current;
                _current = RevocationList.Read(before.Path, before);
                _refusal = null;
                if (_current != before)
                {
                    SecurityLog.RevocationsInUse(_log, before.Path, _current.Count);
                    foreach (var open in _connections.ToArray())
                    {
                        CloseIfRevoked(open.Key, open.Value.Kind, open.Value.Peer);
                    }
                }
            }
            catch (InvalidDataException e)
            {
                if (e.Message != _refusal)
                {
                    _refusal = e.Message;
                    SecurityLog.CertificateRefused(_log, e.Message);
                }
            }
        }
    }
}
