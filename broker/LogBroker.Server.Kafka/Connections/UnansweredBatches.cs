namespace LogBroker.Server.Kafka;

/// <summary>
/// Counts the batches of one connection whose responses have not been sent. That bounds the memory of the responses to a client that does
/// not read them. Thread-safe.
/// </summary>
internal sealed class UnansweredBatches
{
    /// <summary>At this count, the connection starts no request until it has sent all responses.</summary>
    public const int CountMax = 16 * 1024;

    private int _count;

    /// <summary>Adds a request's batches, and returns true if there is room for more.</summary>
    public bool Add(int batches) => Interlocked.Add(ref _count, batches) < CountMax;

    /// <summary>Removes a request's batches.</summary>
    public void Remove(int batches) => Interlocked.Add(ref _count, -batches);
}
