using LogBroker.Cluster;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>A partition that moves, in the terms of Kafka's clients.</summary>
/// <param name="From">The nodes that have it.</param>
/// <param name="To">The wanted nodes.</param>
internal sealed record KafkaMove(IReadOnlyList<NodeId> From, IReadOnlyList<NodeId> To)
{
    /// <summary>Its replicas meanwhile: the wanted ones, and behind them those that leave.</summary>
    public int[] Replicas => Ids(To.Union(From));

    /// <summary>The nodes that get a replica.</summary>
    public int[] Adding => Ids(To.Except(From));

    /// <summary>The nodes that lose theirs.</summary>
    public int[] Removing => Ids(From.Except(To));

    /// <summary>The move of a partition, or null. One that is cancelled is over at once, as in Kafka.</summary>
    public static KafkaMove? Of(TopicPlaces places, int partition)
    {
        if (places.Topic.WishOf(partition) is not { } wish)
        {
            return null;
        }

        IReadOnlyList<NodeId> from = places.Topic.NodesOf(partition);
        return from.SequenceEqual(wish.Nodes) ? null : new KafkaMove(from, wish.Nodes);
    }

    private static int[] Ids(IEnumerable<NodeId> nodes) => [.. nodes.Select(node => node.Value)];
}
