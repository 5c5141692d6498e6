namespace LogBroker.Client;

/// <summary>The default partitioners of Kafka's clients, by the names that configuration and the command line use.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StockPartitioners
{
    /// <summary><c>murmur2</c> (Java, kafkajs, franz-go, this SDK), <c>crc32</c> (librdkafka) and <c>fnv1a</c> (sarama).</summary>
    public static IReadOnlyList<string> Names { get; } = ["murmur2", "crc32", "fnv1a"];

    /// <summary>In the order of <see cref="Names"/>.</summary>
    internal static IPartitioner[] All { get; } = [KeyPartitioner.Instance, Crc32Partitioner.Instance, Fnv1aPartitioner.Instance];

    /// <summary>Finds a partitioner by its case-insensitive name; null if there is none.</summary>
    public static IPartitioner? Find(string? name) =>
        All.Where((_, at) => Names[at].Equals(name, StringComparison.OrdinalIgnoreCase)).FirstOrDefault();
}
