using System.IO.Hashing;

namespace LogBroker.Client;

/// <summary>
/// Chooses the same partitions as librdkafka by default, and so as Confluent.Kafka and kcat: <c>crc32(key) % partitions</c>. The empty key
/// goes to partition 0; librdkafka's default sends it anywhere.
/// </summary>
public sealed class Crc32Partitioner : IPartitioner
{
    private Crc32Partitioner()
    {
    }

    /// <summary>The singleton instance.</summary>
    public static Crc32Partitioner Instance { get; } = new();

    /// <inheritdoc/>
    public int Choose(ReadOnlySpan<byte> key, int partitions) => (int)(Crc32.HashToUInt32(key) % (uint)partitions);
}
