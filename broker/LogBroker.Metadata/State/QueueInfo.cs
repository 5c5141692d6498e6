using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The definition of a work queue. Immutable.</summary>
/// <param name="Name">Its name, which Kafka's clients use as the id of a share group.</param>
/// <param name="Exists">False if only settings are stored: Kafka's group settings exist before their group, and outlive it.</param>
/// <param name="Overrides">The settings that were given explicitly.</param>
/// <param name="Topics">The topics that it reads.</param>
public sealed record QueueInfo(string Name, bool Exists, IReadOnlyDictionary<string, string> Overrides, IReadOnlyList<QueueTopic> Topics)
{
    /// <summary>The offset of the metadata record that last changed it; 0 if it is not stored.</summary>
    public long Version { get; init; }

    /// <summary>Where the queue starts in a partition; null if it does not read the topic.</summary>
    public QueueStart? StartOf(PartitionId partition) => Topics.FirstOrDefault(t => t.Id == partition.Topic)?.StartOf(partition.Index);

    /// <summary>The definition as the metadata record at this offset stores it: the offset becomes each new generation.</summary>
    internal QueueInfo StoredAt(long offset)
    {
        long Resolve(long generation) => generation == QueueStart.NewGeneration ? offset : generation;
        IEnumerable<QueueTopic> topics = Topics.Select(topic => new QueueTopic(
            topic.Id, Resolve(topic.Generation), [.. topic.Starts.Select(start => start with { Generation = Resolve(start.Generation) })]));
        return this with { Topics = [.. topics], Version = offset };
    }
}

/// <summary>A topic that a queue reads.</summary>
/// <param name="Id">The topic.</param>
/// <param name="Generation">The generation of partitions that were added to the topic later.</param>
/// <param name="Starts">By partition.</param>
public sealed record QueueTopic(TopicId Id, long Generation, IReadOnlyList<QueueStart> Starts)
{
    /// <summary>Where the queue starts in a partition. Partitions that were added later start at offset 0.</summary>
    public QueueStart StartOf(int partition) => partition < Starts.Count ? Starts[partition] : new QueueStart(Generation, 0);
}

/// <summary>The offset at which a queue started in a partition, or to which it was last reset.</summary>
/// <param name="Generation">The offset of the metadata record that set it. Queue state of other generations is obsolete.</param>
/// <param name="Offset">The first offset to deliver.</param>
public readonly record struct QueueStart(long Generation, long Offset)
{
    /// <summary>Stands for the offset of a metadata record that is not written yet.</summary>
    public const long NewGeneration = -1;
}
