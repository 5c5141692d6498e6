using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Changes the nodes of the cluster and the replicas of its partitions. Only the controller changes anything; another node answers
/// <see cref="ErrorCode.NotLeader"/> with its address. A call returns when the wish is committed, and the partitions' leaders do the rest.
/// All calls are safe to repeat. Thread-safe.
/// </summary>
public interface IMoves
{
    /// <summary>The throttle as this node knows it; 0 for none.</summary>
    long BytesPerSecond { get; }

    /// <summary>
    /// Admits a node, so that it can join with an empty directory. It gets no partitions by itself. A node that is being removed stays.
    /// </summary>
    Task<BrokerError?> AddNode(NodeId node, string peerAddress, CancellationToken cancellation);

    /// <summary>
    /// Removes a node. One that has replicas is refused, unless <paramref name="moveReplicas"/>: then they are spread over the others, and
    /// the node is removed when it has none.
    /// </summary>
    Task<Result<MovePlan>> RemoveNode(NodeId node, bool moveReplicas, bool validateOnly, CancellationToken cancellation);

    /// <summary>Gives every place of a node, which may be dead, to another; the first is removed when it has no replicas.</summary>
    Task<Result<MovePlan>> ReplaceNode(NodeId node, NodeId by, bool validateOnly, CancellationToken cancellation);

    /// <summary>The fewest moves that even out racks, bytes and leaders. Changes nothing.</summary>
    Task<Result<MovePlan>> Plan(PlanRequest request, CancellationToken cancellation);

    /// <summary>Wishes for other nodes of partitions, all or none. A wish takes the place of the one before.</summary>
    Task<Result<MovePlan>> Reassign(IReadOnlyList<WantedNodes> wanted, bool validateOnly, CancellationToken cancellation);

    /// <summary>
    /// Wants the old nodes again, for the named partitions that are moving; null names all of them. A node that is being removed and gets
    /// a replica back stays.
    /// </summary>
    Task<Result<MovePlan>> Cancel(IReadOnlyList<TopicPartition>? partitions, CancellationToken cancellation);

    /// <summary>Limits what each node sends to learners, and what its learners fetch; 0 for no limit.</summary>
    Task<BrokerError?> Throttle(long bytesPerSecond, CancellationToken cancellation);

    /// <summary>The moves that are under way, and those that ended lately. Any node answers; it asks the partitions' leaders.</summary>
    Task<Result<MovesReport>> List(CancellationToken cancellation);
}

/// <summary>What a plan is to cover.</summary>
/// <param name="Topics">The topics that may move; empty for all.</param>
/// <param name="Replicas">Replicas that each of their partitions is to have; 0 keeps the number.</param>
public sealed record PlanRequest(IReadOnlyList<string> Topics, int Replicas);

/// <summary>The nodes that a partition is to have, the preferred leader first.</summary>
public sealed record WantedNodes(TopicPartition Partition, IReadOnlyList<NodeId> Nodes);
