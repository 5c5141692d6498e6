using System.Net;

namespace LogBroker.Server.Metrics;

/// <summary>The users and client ids of one connection. Usually it has one, but a proxy may share it among clients. Thread-safe.</summary>
public sealed class ConnectionTraffic(NodeTraffic node, string protocol, EndPoint? address) : IDisposable
{
    /// <summary>Further clients are counted together, without user and client id.</summary>
    private const int ClientsMax = 16;

    private readonly Lock _lock = new();
    private volatile ClientTraffic[] _clients = [];
    private bool _isClosed;

    /// <summary>Returns the counters of a client. The first call for it adds it to the node's connections.</summary>
    public ClientTraffic Of(string user, string clientId)
    {
        clientId = ClientTraffic.Shortened(clientId);
        if (Find(user, clientId) is { } known)
        {
            return known;
        }

        lock (_lock)
        {
            if (_clients.Length >= ClientsMax)
            {
                user = "";
                clientId = "";
            }

            if (Find(user, clientId) is not { } client)
            {
                client = new ClientTraffic(node, protocol, address, user, clientId);
                _clients = [.. _clients, client];
                if (!_isClosed)
                {
                    node.Add(client);
                }
            }

            return client;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
            foreach (ClientTraffic client in _clients)
            {
                node.Close(client);
            }
        }
    }

    private ClientTraffic? Find(string user, string clientId)
    {
        foreach (ClientTraffic client in _clients)
        {
            if (client.ClientId == clientId && client.User == user)
            {
                return client;
            }
        }

        return null;
    }
}
