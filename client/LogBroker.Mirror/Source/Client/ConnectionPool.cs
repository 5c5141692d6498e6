using LogBroker.Mirror.Source.Configuration;

namespace LogBroker.Mirror.Source.Client;

/// <summary>
/// Lends each call a connection of its own, because a broker handles one request of a connection at a time. A connection whose SASL session
/// is about to expire is replaced, which unlike reauthentication works with every broker. Thread-safe.
/// </summary>
internal sealed class ConnectionPool(SourceOptions options) : IDisposable
{
    /// <summary>Shorter than the time after which load balancers silently drop idle connections.</summary>
    private const int IdleMsMax = 120_000;

    private readonly List<(BrokerConnection Connection, long UsableUntilMs)> _idle = [];
    private bool _isDisposed;
    private volatile bool _hasSucceeded;

    /// <summary>Runs a call, which must be safe to repeat.</summary>
    public async Task<T> UseAsync<T>(BrokerAddress address, Func<BrokerConnection, Task<T>> call, CancellationToken cancellation)
    {
        for (BrokerConnection? reused = Take(address); ; reused = null)
        {
            BrokerConnection? connection = reused ?? await BrokerConnector.ConnectAsync(address, options, cancellation);
            try
            {
                T result = await call(connection);
                _hasSucceeded = true;
                connection = TryReturn(connection) ? null : connection;
                return result;
            }
            catch (IOException) when (reused is not null)
            {
                // The broker may have closed it while it was idle.
            }
            catch (IOException)
            {
                string advice = options.Sasl is null && !_hasSucceeded
                    ? $"; if it requires a password, set security.protocol=SASL_{options.SecurityProtocol} in --command-config"
                    : "";
                throw new SourceException(SourceFailure.Unavailable, $"the source at {address} closed the connection{advice}");
            }
            finally
            {
                connection?.Dispose();
            }
        }
    }

    public void Dispose()
    {
        lock (_idle)
        {
            _isDisposed = true;
            _idle.ForEach(idle => idle.Connection.Dispose());
            _idle.Clear();
        }
    }

    /// <summary>Takes the most recently used connection to a broker, and closes all expired ones.</summary>
    private BrokerConnection? Take(BrokerAddress address)
    {
        lock (_idle)
        {
            BrokerConnection? taken = null;
            for (int at = _idle.Count - 1; at >= 0; at--)
            {
                (BrokerConnection connection, long usableUntilMs) = _idle[at];
                if (usableUntilMs <= Environment.TickCount64)
                {
                    connection.Dispose();
                    _idle.RemoveAt(at);
                }
                else if (taken is null && connection.Address == address)
                {
                    taken = connection;
                    _idle.RemoveAt(at);
                }
            }

            return taken;
        }
    }

    private bool TryReturn(BrokerConnection connection)
    {
        lock (_idle)
        {
            if (!_isDisposed)
            {
                _idle.Add((connection, Math.Min(connection.ExpiresAtMs, Environment.TickCount64 + IdleMsMax)));
            }

            return !_isDisposed;
        }
    }
}
