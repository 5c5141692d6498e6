using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>Looks up the partitions of queues in the metadata cache.</summary>
internal static class QueueTopology
{
    /// <summary>All partitions of a queue's topics, in order of topic and index, wherever their replicas are.</summary>
    public static IEnumerable<(TopicPartition Name, HostedPartition Partition)> PartitionsOf(this ClusterView cluster, QueueInfo? queue)
    {
        HostedTopics hosted = cluster.Hosted;
        return (queue?.Topics ?? []).Select(topic => hosted.Catalog.Find(topic.Id)?.Name).OfType<string>().Order(StringComparer.Ordinal)
            .SelectMany(topic => hosted.Find(topic)!.Partitions.Select(p => (new TopicPartition(topic, p.Index), p)));
    }
}
