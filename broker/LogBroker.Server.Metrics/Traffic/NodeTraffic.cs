using LogBroker.Protocol;

namespace LogBroker.Server.Metrics;

/// <summary>
/// The clients of this node: those that are connected, and recently closed ones that had traffic. It limits their counters, of which a
/// client has one for each topic, also while nothing takes samples. Thread-safe.
/// </summary>
public sealed class NodeTraffic
{
    /// <summary>Limits the sum of all clients' topics.</summary>
    internal const int CountersMax = 50_000;

    /// <summary>Limits the topics of <see cref="Others"/>.</summary>
    internal const int SharedCountersMax = Limits.PartitionsPerNodeMax;

    /// <summary>Limits the sum of the closed clients' topics.</summary>
    private const int ClosedTopicsMax = 5_000;

    private readonly Lock _lock = new();
    private readonly HashSet<ClientTraffic> _open = [];
    private readonly Queue<(ClientTraffic Client, int Topics)> _closed = [];
    private int _closedTopics;

    /// <summary>May be too high or too low after a race, so each sample counts again.</summary>
    private int _counters;
    private int _sharedCounters;

    public NodeTraffic(TimeProvider time)
    {
        Time = time;
        Others = new ClientTraffic(this, protocol: "", address: null, user: "", clientId: "");
    }

    internal TimeProvider Time { get; }

    /// <summary>Counts for the samples what no listed client counts: traffic beyond the limit, and the last of evicted clients.</summary>
    internal ClientTraffic Others { get; }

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

    internal void Add(ClientTraffic client)
    {
        lock (_lock)
        {
            _open.Add(client);
        }
    }

    /// <summary>Returns false if a client may not have a counter for one more topic.</summary>
    internal bool TryAddCounter(ClientTraffic client) =>
        client == Others ? TryIncrement(ref _sharedCounters, SharedCountersMax) : TryIncrement(ref _counters, CountersMax);

    internal void Close(ClientTraffic client)
    {
        client.IsClosed = true;
        lock (_lock)
        {
            int topics = client.TopicCount;
            if (_open.Remove(client) && topics > 0)
            {
                _closed.Enqueue((client, topics));
                _closedTopics += topics;
            }

            while (_closedTopics > ClosedTopicsMax)
            {
                RemoveOldest().MoveChangesTo(Others, ClientTraffic.NowMs(Time));
            }
        }
    }

    /// <summary>Returns the traffic of each topic since the last call.</summary>
    internal Dictionary<string, TrafficChange> TakeChanges()
    {
        lock (_lock)
        {
            while (_closed.TryPeek(out var oldest) && oldest.Client.TopicCount == 0)
            {
                RemoveOldest();
            }
        }

        Dictionary<string, TrafficChange> sums = [];
        long nowMs = ClientTraffic.NowMs(Time);
        int counters = 0;
        foreach (ClientTraffic client in Clients)
        {
            client.AddChanges(sums, nowMs);
            counters += client.TopicCount;
        }

        Others.AddChanges(sums, nowMs);
        Volatile.Write(ref _counters, counters);
        Volatile.Write(ref _sharedCounters, Others.TopicCount);
        return sums;
    }

    private static bool TryIncrement(ref int count, int countMax) =>
        Volatile.Read(ref count) < countMax && Interlocked.Increment(ref count) <= countMax;

    private ClientTraffic RemoveOldest()
    {
        (ClientTraffic client, int topics) = _closed.Dequeue();
        _closedTopics -= topics;
        Interlocked.Add(ref _counters, -client.TopicCount);
        return client;
    }
}
