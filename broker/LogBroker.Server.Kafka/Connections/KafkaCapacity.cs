namespace LogBroker.Server.Kafka;

/// <summary>Counts the connections and the request memory of all Kafka listeners of a node. Thread-safe.</summary>
public sealed class KafkaCapacity(long requestsBytesMax)
{
    private int _connections;

    /// <summary>The memory for requests.</summary>
    internal FrameBudget Budget { get; } = new(requestsBytesMax);

    /// <summary>Counts a connection, and returns how many there are now.</summary>
    internal int Connect() => Interlocked.Increment(ref _connections);

    /// <summary>Counts the end of a connection.</summary>
    internal void Disconnect() => Interlocked.Decrement(ref _connections);
}
