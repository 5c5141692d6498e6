namespace LogBroker.Server;

/// <summary>The clients of this node: those that are connected, and recently closed ones that had traffic. Thread-safe.</summary>
internal sealed class NodeTraffic(TimeProvider time)
{
    /// <summary>Limits the sum of the closed clients' topics.</summary>
    private const int ClosedTopicsMax = 5_000;

    private readonly Lock _lock = new();
    private readonly HashSet<ClientTraffic> _open = [];
    private readonly Queue<(ClientTraffic Client, int Topics)> _closed = [];
    private int _closedTopics;

    /// <summary>The last traffic of closed clients that were evicted before a sample had counted it.</summary>
    private Dictionary<string, TrafficChange> _evicted = [];

    public TimeProvider Time => time;

    public ClientTraffic[] Clients
    {
        get
        {
            lock (_lock)
            {
                return [.. _open, .. _closed.Select(closed => closed.Client)];
            }
        }
    }

    public void Add(ClientTraffic client)
    {
        lock (_lock)
        {
            _open.Add(client);
        }
    }

    public void Close(ClientTraffic client)
    {
        client.IsClosed = true;
        lock (_lock)
        {
            if (_open.Remove(client) && client.TopicCount is > 0 and var topics)
            {
                _closed.Enqueue((client, topics));
                _closedTopics += topics;
            }

            while (_closedTopics > ClosedTopicsMax)
            {
                RemoveOldest().AddChanges(_evicted, ClientTraffic.NowMs(time));
            }
        }
    }

    /// <summary>Returns the traffic of each topic since the last call.</summary>
    public Dictionary<string, TrafficChange> TakeChanges()
    {
        Dictionary<string, TrafficChange> sums;
        lock (_lock)
        {
            (sums, _evicted) = (_evicted, []);
            while (_closed.TryPeek(out var oldest) && oldest.Client.TopicCount == 0)
            {
                RemoveOldest();
            }
        }

        long nowMs = ClientTraffic.NowMs(time);
        foreach (ClientTraffic client in Clients)
        {
            client.AddChanges(sums, nowMs);
        }

        return sums;
    }

    private ClientTraffic RemoveOldest()
    {
        (ClientTraffic client, int topics) = _closed.Dequeue();
        _closedTopics -= topics;
        return client;
    }
}
