using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Server.Http;

/// <summary>
/// Limits connections to the HTTP port without locking out health probes. A connection over the limit gets one of a few spare slots and may
/// send one probe request. When the spare slots are full too, the oldest is closed. Thread-safe.
/// </summary>
internal sealed class HttpConnectionLimit(long connectionsMax)
{
    private const int SparesMax = 64;

    private readonly List<Spare> _spares = [];
    private long _connections;

    /// <summary>The response to non-probe requests on a spare connection.</summary>
    public string Refusal => $"the HTTP port has {connectionsMax} connections, the limit of Limits:MaxHttpConnections; "
        + "close idle ones or raise it\n";

    /// <summary>True for a request on a connection over the limit.</summary>
    public static bool IsExceededBy(IFeatureCollection request) => request.Get<Spare>() is not null;

    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        Spare? spare = Admit(connection);
        try
        {
            await next(connection);
        }
        finally
        {
            lock (_spares)
            {
                if (spare is null)
                {
                    _connections--;
                }
                else
                {
                    _spares.Remove(spare);
                }
            }
        }
    }

    private Spare? Admit(ConnectionContext connection)
    {
        lock (_spares)
        {
            if (_connections < connectionsMax)
            {
                _connections++;
                return null;
            }

            var spare = new Spare(connection);
            connection.Features.Set(spare);
            _spares.Add(spare);
            if (_spares is [var oldest, ..] and { Count: > SparesMax })
            {
                _spares.RemoveAt(0);
                oldest.Connection.Abort();
            }

            return spare;
        }
    }

    private sealed record Spare(ConnectionContext Connection);
}
