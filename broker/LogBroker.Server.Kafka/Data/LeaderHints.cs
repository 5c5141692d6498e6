using LogBroker.Cluster;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>
/// The leader hints of one response, which save a client that used the wrong node a Metadata request. Id, epoch and address must be of the
/// same leader, or the client uses the wrong node until its next metadata refresh.
/// </summary>
internal sealed class LeaderHints(KafkaCluster cluster)
{
    private List<KafkaNode>? _nodes;

    /// <summary>The leaders that <see cref="Of"/> has returned, for the response's node endpoints.</summary>
    public IReadOnlyList<KafkaNode> Nodes => _nodes ?? (IReadOnlyList<KafkaNode>)[];

    /// <summary>Id and epoch of a partition's leader; -1 without one, or when clients cannot reach it.</summary>
    public (int Leader, int Epoch) Of(TopicPartition partition)
    {
        KnownPartition known = cluster.Broker.Find(partition);
        KafkaNode? leader = Array.Find(cluster.Nodes, n => n.Id == known.Leader.Value);
        if (leader is null)
        {
            return (-1, known.LeaderEpoch.Value);
        }

        if (!Nodes.Contains(leader))
        {
            (_nodes ??= []).Add(leader);
        }

        return (leader.Id, known.LeaderEpoch.Value);
    }
}
