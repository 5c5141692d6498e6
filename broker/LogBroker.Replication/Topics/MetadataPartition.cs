using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>The topic that holds the metadata log.</summary>
public static class MetadataPartition
{
    /// <summary>Name of the topic.</summary>
    public const string TopicName = "__cluster_metadata";

    /// <summary>Its id, the same in every cluster.</summary>
    public static TopicId TopicId { get; } = new(new Guid("00000000-0000-0000-0000-00000000006d"));

    /// <summary>Its only partition.</summary>
    public static PartitionId PartitionId => new(TopicId, 0);

    /// <summary>The metadata topic: unlimited retention, small segments, durable, initially placed on the bootstrap nodes.</summary>
    public static TopicInfo TopicWith(int segmentBytesMax, IReadOnlyList<BootstrapVoter> bootstrapNodes) => new(
        TopicName,
        TopicId,
        1,
        bootstrapNodes.Count,
        new Dictionary<string, string>(),
        new TopicConfig { RetentionMs = -1, SegmentBytesMax = segmentBytesMax, SegmentAgeMsMax = long.MaxValue },
        "")
    {
        Placements = [new PartitionPlacement(bootstrapNodes)],
    };
}
