using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>A reassignment in progress, in Kafka's terms.</summary>
/// <param name="From">The current assignment.</param>
/// <param name="To">The target assignment.</param>
internal sealed record KafkaReassignment(IReadOnlyList<NodeId> From, IReadOnlyList<NodeId> To)
{
    /// <summary>The replicas during the reassignment: the target ones, then those being removed.</summary>
    public int[] Replicas => Ids(To.Union(From));

    /// <summary>The nodes that get a replica.</summary>
    public int[] Adding => Ids(To.Except(From));

    /// <summary>The nodes that lose their replica.</summary>
    public int[] Removing => Ids(From.Except(To));

    /// <summary>A partition's reassignment, or null. A cancelled one counts as finished immediately, as in Kafka.</summary>
    public static KafkaReassignment? Of(TopicLocations locations, int partition)
    {
        if (locations.Topic.TargetOf(partition) is not { } target)
        {
            return null;
        }

        IReadOnlyList<NodeId> from = locations.Topic.NodesOf(partition);
        return from.SequenceEqual(target.Nodes) ? null : new KafkaReassignment(from, target.Nodes);
    }

    private static int[] Ids(IEnumerable<NodeId> nodes) => [.. nodes.Select(node => node.Value)];
}
