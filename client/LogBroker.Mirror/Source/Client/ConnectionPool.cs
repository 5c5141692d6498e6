using System.Diagnostics;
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
    private readonly Dictionary<BrokerAddress, (int Open, long Since)> _brokers = [];
    private bool _isDisposed;
    private volatile bool _hasSucceeded;

    /// <summary>Runs a call, which must be safe to repeat.</summary>
    public async Task<T> UseAsync<T>(BrokerAddress address, Func<BrokerConnection, Task<T>> call, CancellationToken cancellation)
    {
        bool hasLostOne = false;
        for (BrokerConnection? reused = Take(address); ; reused = null)
        {
            BrokerConnection? connection = reused ?? await OpenAsync(address, hasLostOne, cancellation);
            try
            {
                T result = await call(connection);
                _hasSucceeded = true;
                if (TryReturn(connection))
                {
                    connection = null;
                }

                return result;
            }
            catch (IOException) when (reused is not null)
            {
                hasLostOne = true; // the broker may have closed it while it was idle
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
                if (connection is not null)
                {
                    Close(connection);
                }
            }
        }
    }

    public void Dispose()
    {
        lock (_idle)
        {
            _isDisposed = true;
            foreach (var idle in _idle)
            {
                idle.Connection.Dispose();
            }

            _idle.Clear();
        }
    }

    private async Task<BrokerConnection> OpenAsync(BrokerAddress address, bool hasLostOne, CancellationToken cancellation)
    {
        BrokerConnection connection = await BrokerConnector.ConnectAsync(address, options, cancellation);
        lock (_idle)
        {
            (int open, long since) = _brokers.GetValueOrDefault(address);
            bool mayHaveRestarted = hasLostOne || open == 0;
            connection.RunningSince = mayHaveRestarted ? Stopwatch.GetTimestamp() : since;
            _brokers[address] = (open + 1, connection.RunningSince);
        }

        return connection;
    }

    private void Close(BrokerConnection connection)
    {
        connection.Dispose();
        lock (_idle)
        {
            (int open, long since) = _brokers[connection.Address];
            _brokers[connection.Address] = (open - 1, since);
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
                    Close(connection);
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
