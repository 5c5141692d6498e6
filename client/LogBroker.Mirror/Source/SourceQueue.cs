using LogBroker.Kafka;

namespace LogBroker.Mirror.Source;

/// <summary>A queue of the source, which Kafka calls a share group.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Settings">The settings that it stores itself.</param>
/// <param name="Starts">The lowest unfinished offset of each partition, or null while the partition's leader cannot report it.</param>
/// <param name="Error">Why its settings or offsets are missing.</param>
internal sealed record SourceQueue(
    string Name, IReadOnlyDictionary<string, string> Settings, IReadOnlyDictionary<SourcePartition, long?> Starts, KafkaError Error);
