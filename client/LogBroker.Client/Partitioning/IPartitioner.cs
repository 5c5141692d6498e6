namespace LogBroker.Client;

/// <summary>Chooses a record's partition by its key. It must be thread-safe, fast and deterministic.</summary>
public interface IPartitioner
{
    /// <summary>A number from 0 to <paramref name="partitions"/> - 1.</summary>
    int Choose(ReadOnlySpan<byte> key, int partitions);
}

/// <summary>Chooses the same partitions as Kafka's Java client: <c>(murmur2(key) &amp; 0x7fffffff) % partitions</c>.</summary>
public sealed class KeyPartitioner : IPartitioner
{
    private KeyPartitioner()
    {
    }

    /// <summary>The singleton instance.</summary>
    public static KeyPartitioner Instance { get; } = new();

    /// <inheritdoc/>
    public int Choose(ReadOnlySpan<byte> key, int partitions) => (int)(Murmur2.Hash(key) & 0x7fff_ffff) % partitions;
}
