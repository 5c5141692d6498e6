namespace LogBroker.Server.Kafka;

/// <summary>Counts the connections and the request memory of all Kafka listeners of a node. Thread-safe.</summary>
internal sealed class KafkaCapacity(long requestsBytesMax)
{
    private int _connections;

    /// <summary>The memory for requests.</summary>
    public FrameBudget Budget { get; } = new(requestsBytesMax);

    /// <summary>Counts a connection, and returns how many there are now.</summary>
    public int Connect() => Interlocked.Increment(ref _connections);

    /// <summary>Counts the end of a connection.</summary>
    public void Disconnect() => Interlocked.Decrement(ref _connections);
}
